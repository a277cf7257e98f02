using Keva.Raft.History;
using Keva.Raft.Log;
using Keva.Raft.Messages;

namespace Keva.Raft;

/// <summary>What must be on this server's disk before a message may be sent.</summary>
internal enum Durability
{
    /// <summary>
    /// The current term and vote must be on disk (figure 3.1: persistent state is updated before responding). Even a leader's AppendEntries
    /// message needs no more than that, because the leader may send entries while it is still writing them to its own disk (§10.2.1).
    /// </summary>
    HardState,

    /// <summary>The current term, vote and log must be on disk, because the message promises that entries are stored.</summary>
    Log,
}

/// <summary>A message that may be sent once <paramref name="After"/> is on disk.</summary>
internal readonly record struct OutgoingMessage(NodeId To, RaftMessage Message, Durability After);

/// <summary>A read that any server may answer once it has applied the log up to <paramref name="ReadIndex"/>.</summary>
internal readonly record struct ConfirmedRead(long ReadId, LogIndex ReadIndex);

/// <summary>A chunk of a snapshot from the leader of the current term.</summary>
internal readonly record struct IncomingSnapshotChunk(NodeId From, InstallSnapshotRequest Request)
{
    /// <summary>The leader's recent terms; null if they are unknown.</summary>
    internal TermHistory? Terms { get; init; }

    /// <inheritdoc cref="HistoryCheck.IsCommitConfirmed"/>
    internal bool IsChecked { get; init; }
}

/// <summary>
/// What the driver must do for the core. First, the driver turns <see cref="HardState"/> and the log's unwritten entries into numbered
/// writes to the journal. Each of the <see cref="Messages"/> has a <see cref="Durability"/>, which says what must be on disk before the
/// driver may send the message. The driver may apply <see cref="Committed"/> at once.
/// </summary>
internal sealed class Ready
{
    /// <summary>The new term and vote; null if they have not changed.</summary>
    public HardState? HardState { get; init; }

    public required IReadOnlyList<OutgoingMessage> Messages { get; init; }

    public required IReadOnlyList<ConfirmedRead> Reads { get; init; }

    /// <summary>Followers that need entries which the log no longer contains.</summary>
    public required IReadOnlyList<NodeId> SnapshotsNeeded { get; init; }

    public required IReadOnlyList<IncomingSnapshotChunk> SnapshotChunks { get; init; }

    /// <summary>The entries to apply, in order; null if there are none.</summary>
    public EntryBatch? Committed { get; init; }
}
