namespace Keva.Node.Health;

/// <summary>One piece of advice for an operator.</summary>
/// <param name="Kind">The name in JSON.</param>
internal sealed record Advice(string Kind, IReadOnlyList<Clause> Clauses)
{
    public string Text => string.Join("; ", Clauses.Select(clause => clause.Text));

    /// <summary>Something to do.</summary>
    public static Advice Step(params Clause[] clauses) => new("step", clauses);

    /// <summary>Names what would do harm now.</summary>
    public static Advice Warning(params Clause[] clauses) => new("warning", clauses);

    /// <summary>Needs no action now.</summary>
    public static Advice Remark(params Clause[] clauses) => new("remark", clauses);
}
