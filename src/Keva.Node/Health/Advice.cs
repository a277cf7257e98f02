namespace Keva.Node.Health;

/// <summary>One piece of advice for an operator.</summary>
/// <param name="Kind">The name in JSON.</param>
internal sealed record Advice(string Kind, string Text)
{
    /// <summary>Something to do.</summary>
    public static Advice Step(string text) => new("step", text);

    /// <summary>Names what would do harm now.</summary>
    public static Advice Warning(string text) => new("warning", text);

    /// <summary>Needs no action now.</summary>
    public static Advice Remark(string text) => new("remark", text);
}
