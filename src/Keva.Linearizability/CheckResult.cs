namespace Keva.Linearizability;

public enum Verdict
{
    /// <summary>There is an order that explains every answer.</summary>
    Ok,

    /// <summary>No order explains every answer, so the store is not linearizable.</summary>
    Violation,

    /// <summary>The search has reached its limit of steps without a result. A test must not count this as passed.</summary>
    Undecided,
}

/// <param name="Steps">
/// How many steps the search has taken. Each step tries one way to begin an order of the operations. For <see cref="RevisionCheck"/>,
/// this is the number of operations.
/// </param>
/// <param name="Violation">What is wrong; null unless <paramref name="Verdict"/> is <see cref="Verdict.Violation"/>.</param>
/// <param name="UndecidedKey">
/// A key whose operations needed too many steps; null unless <paramref name="Verdict"/> is
/// <see cref="Verdict.Undecided"/>.
/// </param>
public sealed record CheckResult(Verdict Verdict, long Steps, Violation? Violation = null, string? UndecidedKey = null)
{
    /// <summary>Returns a human-readable description of the result. The description of a violation spans several lines.</summary>
    public override string ToString() => Verdict switch
    {
        Verdict.Ok => $"linearizable ({Steps} steps)",
        Verdict.Undecided => $"undecided after {Steps} steps: there are too many concurrent operations on key \"{UndecidedKey}\"",
        _ => Violation!.Text,
    };
}

/// <summary>Explains why a store with a single copy of the data could not have produced a history.</summary>
/// <param name="Key">The key whose answers contradict each other; null if the contradiction involves several keys.</param>
/// <param name="Prefix">
/// The longest prefix of the key's history that is still linearizable. Its operations are in an order that explains their answers.
/// <see cref="RevisionCheck"/> leaves this list empty.
/// </param>
/// <param name="Offender">The first operation whose answer cannot be explained.</param>
/// <param name="Conflict">
/// A few operations that are enough to show the contradiction, in the order of their invocation. Look at these first.
/// </param>
/// <param name="Text">A human-readable description of the violation.</param>
public sealed record Violation(
    string? Key, IReadOnlyList<Operation> Prefix, Operation Offender, IReadOnlyList<Operation> Conflict, string Text);
