namespace Keva.Serf;

/// <summary>The answers of a cluster to an operation on its gossip encryption keys.</summary>
/// <param name="Nodes">How many nodes were alive when the operation began.</param>
/// <param name="Answers">How many nodes answered.</param>
/// <param name="Failures">The error messages of the nodes that failed, by node name in ordinal order.</param>
/// <param name="Keys">If the operation lists the keys: how many nodes have each key. The keys are in base 64.</param>
/// <param name="PrimaryKeys">
/// If the operation lists the keys: how many nodes encrypt with each key. Some Serf agents do not report which key they encrypt with.
/// </param>
public sealed record KeyOperationResult(
    int Nodes,
    int Answers,
    IReadOnlyDictionary<string, string> Failures,
    IReadOnlyDictionary<string, int> Keys,
    IReadOnlyDictionary<string, int> PrimaryKeys)
{
    /// <summary>Whether the operation succeeded on every node.</summary>
    public bool Succeeded => Answers == Nodes && Failures.Count == 0;
}
