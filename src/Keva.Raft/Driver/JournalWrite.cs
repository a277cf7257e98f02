using Keva.Raft.Log;
using Keva.Raft.Membership;

namespace Keva.Raft.Driver;

/// <summary>
/// A write to the journal that must reach the disk atomically. The parts that are not null take effect in this order: hard state, reset,
/// entries. The journal makes writes durable in the order in which it received them.
/// </summary>
/// <param name="Group">The group that the log belongs to.</param>
/// <param name="Sequence">
/// The number of the write, counted from 1 for each group. The journal reports this number when the write is durable.
/// </param>
/// <param name="HardState">The new term and vote, if they have changed.</param>
/// <param name="Reset">Set if a snapshot has replaced the whole log.</param>
/// <param name="Entries">
/// The entries to append. Any existing entries at or after the index of the first new entry are removed.
/// </param>
internal sealed record JournalWrite(GroupId Group, long Sequence, HardState? HardState, LogReset? Reset, EntryBatch? Entries);

/// <summary>Empties the log. The next entry will directly follow <paramref name="Snapshot"/>.</summary>
internal sealed record LogReset(EntryId Snapshot, ClusterConfiguration Configuration)
{
    /// <summary>
    /// Deletes the log of a server that was removed from the group. The server remembers the id of the log's last entry, and votes only for
    /// servers whose log is at least as up to date.
    /// </summary>
    public static LogReset Forget(EntryId last) => new(last, ClusterConfiguration.Empty);
}

/// <summary>The state that is recovered by replaying a group's journal.</summary>
/// <param name="HardState">The term and vote; <see cref="Raft.HardState.Initial"/> in a new journal.</param>
/// <param name="Start">
/// The entry directly before the first of <paramref name="Entries"/>, as recorded by the journal's last trim or reset.
/// </param>
/// <param name="StartConfiguration">The Raft configuration at <paramref name="Start"/>; null in a new journal.</param>
/// <param name="Entries">All entries after <paramref name="Start"/>, in order.</param>
internal sealed record RecoveredLog(
    HardState HardState,
    EntryId Start,
    ClusterConfiguration? StartConfiguration,
    IReadOnlyList<LogEntry> Entries)
{
    /// <summary>
    /// Whether the server has deleted its log because the server was removed from the group. The journal then keeps only the term, and
    /// where the log ended.
    /// </summary>
    public bool IsForgotten => StartConfiguration is { Members.IsEmpty: true } && Start != EntryId.Zero && Entries.Count == 0;
}
