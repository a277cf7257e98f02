using Keva.Node.Gateway;

namespace Keva.Node.Membership.Removals;

/// <summary>An operator's request to remove a member from the cluster. The answer is a <see cref="RemovalEnded"/>.</summary>
/// <param name="Name">The member's name; null if this node leaves.</param>
/// <param name="OnlyIfFailed">Refuse if the member answers.</param>
/// <param name="Force">Accept that the cluster or a space survives no failure afterwards.</param>
internal sealed record RemoveMember(string? Name, bool OnlyIfFailed, bool Force)
{
    /// <summary>Accept that spaces lose their majority for good.</summary>
    public bool AbandonsSpaces { get; init; }

    /// <summary>Remove nobody, but let a member that is leaving stay.</summary>
    public bool Cancels { get; init; }

    /// <summary>Only move the member's replicas away, so that the member can be stopped and then removed.</summary>
    public bool OnlyDrains { get; init; }

    /// <summary>The member stops in any case, so keeping it would not help the main group. Its replicas must still move first.</summary>
    public bool IsStopping { get; init; }

    /// <summary>If no other node can take one of the member's replicas, the group goes on without that replica.</summary>
    public bool AcceptsFewerReplicas { get; init; }

    /// <summary>If this node leaves: it keeps its vote if fewer voters than this would remain.</summary>
    public int MinVoters { get; init; }

    /// <summary>Whether a node asks by itself. No operator would cancel, so the member's mark ends soon after the last request.</summary>
    public bool IsUnattended { get; init; }
}

/// <param name="Failure">Why the member was not removed; null if it was.</param>
internal sealed record RemovalEnded(KevaFailure? Failure)
{
    /// <summary>The spaces that needed the member, if the request has abandoned them.</summary>
    public IReadOnlyList<string> SpacesAtStake { get; init; } = [];
}

/// <summary>The changes of the members that the HTTP interface offers.</summary>
internal interface IClusterOperations : IClusterService
{
    Task<RemovalEnded> RemoveAsync(RemoveMember request);

    /// <summary>Moves all leaders off this node, and keeps them away until a restart or a call that cancels.</summary>
    Task<KevaFailure?> StepDownAsync(bool cancels);
}
