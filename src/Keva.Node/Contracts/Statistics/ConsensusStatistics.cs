namespace Keva.Node.Contracts.Statistics;

/// <summary>Raft statistics that are not part of <c>ClusterView</c>. Immutable; replaced as a whole.</summary>
/// <param name="LastIndex">The last index in the log.</param>
/// <param name="DurableIndex">The last index that is on this node's disk.</param>
/// <param name="LogEntries">The number of entries in memory.</param>
/// <param name="LogBytes">The size of these entries in bytes.</param>
/// <param name="IgnoredMessages">The number of messages from other nodes that came too late or were irrelevant.</param>
/// <param name="LeaderChanges">How often this node has seen a new leader.</param>
/// <param name="CanPersist">False while the journal cannot write, for example because the disk is full.</param>
internal sealed record ConsensusStatistics(
    long LastIndex,
    long DurableIndex,
    long LogEntries,
    long LogBytes,
    long IgnoredMessages,
    long LeaderChanges,
    bool CanPersist)
{
    /// <summary>The term of the last entry in the log.</summary>
    internal long LastTerm { get; init; }

    /// <inheritdoc cref="Raft.Log.RaftLog.Forgotten"/>
    internal Raft.EntryId Forgotten { get; init; }
}
