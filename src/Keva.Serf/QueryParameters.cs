namespace Keva.Serf;

/// <summary>Identifies a query.</summary>
public readonly record struct QueryId(ulong LamportTime, uint Id);

public sealed record QueryParameters
{
    public static QueryParameters Default { get; } = new();

    /// <summary>The names of the nodes to ask; empty for all.</summary>
    public IReadOnlyList<string> Nodes { get; init; } = [];

    /// <summary>Maps tag names to regular expressions. Only nodes whose tags match all of the expressions are asked.</summary>
    public IReadOnlyDictionary<string, string> Tags { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Whether nodes acknowledge the query as soon as they have received it.</summary>
    public bool WantsAcknowledgements { get; init; }

    /// <summary>How many other nodes relay a copy of each answer.</summary>
    public byte RelayFactor { get; init; }

    /// <summary>How long to wait for answers; null for a time that depends on the cluster's size.</summary>
    public TimeSpan? Timeout { get; init; }
}
