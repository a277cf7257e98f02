using Keva.Api;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Something about this node or its cluster that an operator should look at.</summary>
/// <param name="Code">A stable name, such as <c>slow_disk</c>.</param>
/// <param name="Since">When the problem began.</param>
/// <param name="Text">One or two sentences that say what is wrong, with numbers.</param>
/// <param name="Hint">What the operator should check and do.</param>
internal sealed record Warning(string Code, DateTimeOffset Since, string Text, string Hint)
{
    /// <summary>The broken links that the warning is about; null for other warnings.</summary>
    internal IReadOnlyList<DetourModel>? Detours { get; init; }
}

/// <summary>A problem that a rule has just found.</summary>
/// <param name="Text">See <see cref="Warning.Text"/>.</param>
/// <param name="Hint">See <see cref="Warning.Hint"/>.</param>
internal sealed record Finding(string Text, string Hint)
{
    /// <inheritdoc cref="Warning.Detours"/>
    public IReadOnlyList<DetourModel>? Detours { get; init; }
}
