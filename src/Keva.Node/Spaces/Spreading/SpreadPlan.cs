namespace Keva.Node.Spaces.Spreading;

/// <summary>What an operator asks of <c>keva spread</c>.</summary>
internal sealed record SpreadRequest
{
    public string Prefix { get; init; } = "";

    /// <summary>Null keeps the delimiter that the prefix has.</summary>
    public string? Together { get; init; }

    public IReadOnlyList<string> Keep { get; init; } = [];

    /// <summary>Null means one part for each node, and never fewer parts than there are.</summary>
    public int? Parts { get; init; }

    /// <summary>Null keeps the number that the parts have.</summary>
    public int? Replicas { get; init; }

    public bool IsDryRun { get; init; }

    /// <summary>Whether to spread also the keys whose use would break.</summary>
    public bool Force { get; init; }
}

/// <summary>What a change of the rules means for the cluster. The names of the properties are part of the HTTP interface.</summary>
internal sealed record SpreadPlan
{
    public bool DryRun { get; init; }

    /// <summary>False if the rules are already as asked.</summary>
    public bool Changes { get; init; }

    public int Parts { get; init; }

    public int Replicas { get; init; }

    public long KeysToMove { get; init; }

    public long BytesToMove { get; init; }

    public IReadOnlyList<KeptKeys> Kept { get; init; } = [];

    /// <summary>The shortest time for which a node has counted how clients use the keys.</summary>
    public long CountedSeconds { get; init; }

    /// <summary>The nodes that did not say how their clients use the keys.</summary>
    public IReadOnlyList<string> Uncounted { get; init; } = [];

    public IReadOnlyList<NodeSize> Nodes { get; init; } = [];

    public int FailuresSurvivedBefore { get; init; }

    public int FailuresSurvivedAfter { get; init; }

    internal sealed record KeptKeys(string Prefix, KeepReason Reason, long Keys, long Bytes);

    internal sealed record NodeSize(string Name, long BytesBefore, long BytesAfter, long? MaxBytes);
}
