namespace Keva.Api;

/// <summary>The answer to PUT and DELETE of <c>/v1/spread</c>: what a change of the rules does. The sizes are estimates.</summary>
internal sealed record SpreadPlanModel
{
    public bool DryRun { get; init; }

    /// <summary>False if the rules are already as asked.</summary>
    public bool Changes { get; init; }

    public int Parts { get; init; }

    public int Replicas { get; init; }

    public long KeysToMove { get; init; }

    public long BytesToMove { get; init; }

    /// <summary>A stem that has most of the keys, which therefore stay in one part; null if there is none.</summary>
    public string? LargeStem { get; init; }

    /// <summary>False in a cluster that needs <c>keva cluster upgrade</c> before it can spread keys.</summary>
    public bool SpansGroups { get; init; }

    public IReadOnlyList<KeptPrefixModel> Kept { get; init => field = value ?? []; } = [];

    /// <summary>The shortest time for which a node has counted how clients use the keys.</summary>
    public long CountedSeconds { get; init; }

    /// <summary>The nodes that did not say how their clients use the keys.</summary>
    public IReadOnlyList<string> Uncounted { get; init => field = value ?? []; } = [];

    public IReadOnlyList<PlannedNodeModel> Nodes { get; init => field = value ?? []; } = [];

    public int FailuresSurvivedBefore { get; init; }

    public int FailuresSurvivedAfter { get; init; }
}

/// <summary>A prefix that stays in the main group.</summary>
internal sealed record KeptPrefixModel(string Prefix, string Reason, long Keys, long Bytes);

/// <summary>The data on a node before and after a move.</summary>
internal sealed record PlannedNodeModel(string Name, long BytesBefore, long BytesAfter, long? MaxBytes);
