using Keva.Raft.Log;
using Keva.Raft.Membership;

namespace Keva.Raft.Driver;

/// <summary>The recovered state with which a server starts.</summary>
/// <param name="HardState">The term and vote.</param>
/// <param name="Log">The log. The entries that the checkpoint covers count as applied.</param>
/// <param name="Configuration">The configuration at the start of the log.</param>
/// <param name="Reset">
/// If the checkpoint is ahead of the journal, the log reset that must be the journal's first write. Otherwise null.
/// </param>
internal sealed record RecoveredServer(HardState HardState, RaftLog Log, ClusterConfiguration Configuration, LogReset? Reset);

/// <summary>Thrown if the journal and the checkpoint do not belong together. The exception's message says why.</summary>
internal sealed class RecoveryException(string message) : Exception(message);

/// <summary>Combines the contents of the journal and of the checkpoint when a server starts.</summary>
internal static class Recovery
{
    /// <summary>The log of a running server, as the journal would return it once all writes are durable.</summary>
    internal static RecoveredLog LogOf(RaftCore core)
    {
        var entries = new List<LogEntry>();
        for (var index = core.Log.Start.Index.Next(); index <= core.Log.LastIndex; index = index.Next())
        {
            entries.Add(core.Log[index]);
        }

        return new RecoveredLog(core.HardState, core.Log.Start, core.StartConfiguration, entries);
    }

    /// <param name="journal">The content of the journal.</param>
    /// <param name="applied">The last entry that the checkpoint contains; zero for none.</param>
    /// <param name="configuration">
    /// The configuration at <paramref name="applied"/>. If the journal contains no configuration, the recovered log starts with this one.
    /// </param>
    /// <exception cref="RecoveryException">
    /// Entries are missing between the checkpoint and the journal, or the two contradict each other.
    /// </exception>
    public static RecoveredServer Combine(RecoveredLog journal, EntryId applied, ClusterConfiguration configuration)
    {
        if (journal.IsForgotten)
        {
            // The server starts with an empty log like a new server, but keeps its term and vote.
            var empty = new RaftLog(EntryId.Zero, [], LogIndex.Zero) { Forgotten = journal.Start };
            return new RecoveredServer(journal.HardState, empty, ClusterConfiguration.Empty, null);
        }

        if (applied.Index < journal.Start.Index)
        {
            throw new RecoveryException(
                $"the checkpoint ends at entry {applied} but the journal begins after entry {journal.Start}: "
                + "the entries between them are missing. Restore the checkpoint file that belongs to this journal, "
                + "or start the node with --join and an empty working directory, so that it copies the data from the others");
        }

        if (applied.Index == journal.Start.Index && applied != journal.Start)
        {
            throw new RecoveryException(
                $"the checkpoint ends at entry {applied} but the journal begins after entry {journal.Start}: "
                + "they belong to different histories. Restore the checkpoint file that belongs to this journal, "
                + "or start the node with --join and an empty working directory, so that it copies the data from the others");
        }

        var log = new RaftLog(journal.Start, journal.Entries, journal.Start.Index);
        if (log.Contains(applied))
        {
            log = new RaftLog(journal.Start, journal.Entries, applied.Index);
            return new RecoveredServer(journal.HardState, log, journal.StartConfiguration ?? configuration, null);
        }

        // The checkpoint is ahead of the journal. There are two possible causes: the server stopped after it had installed a snapshot but
        // before it had reset the journal, or it wrote the checkpoint while the journal accepted no writes. The checkpoint contains only
        // committed state, so it is valid. The journal's entries cannot be applied on top of the checkpoint, so they are dropped. The term
        // on disk may be older than the snapshot's term. If so, the server enters the snapshot's term as if it had not voted in that term.
        // That is safe: a server never sends a vote before the vote is on disk, so this server cannot have sent a vote in that term.
        var hardState = journal.HardState.Term >= applied.Term ? journal.HardState : new HardState(applied.Term, NodeId.None);
        return new RecoveredServer(hardState, new RaftLog(applied, [], applied.Index), configuration, new LogReset(applied, configuration));
    }
}
