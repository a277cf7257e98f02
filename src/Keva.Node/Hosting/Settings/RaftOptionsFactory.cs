using Keva.Node.Group.Consensus;
using Keva.Raft;

namespace Keva.Node.Hosting.Settings;

/// <summary>Converts the settings of the consensus into the options of the Raft core, which counts time in ticks.</summary>
internal static class RaftOptionsFactory
{
    /// <param name="settings">The node's settings.</param>
    /// <param name="formerElectionTimeout">The node's election timeout before its restart.</param>
    public static RaftOptions Create(NodeSettings settings, TimeSpan formerElectionTimeout)
    {
        var raft = settings.Raft;
        return new RaftOptions
        {
            TickInterval = raft.TickInterval,
            ElectionTicks = Ticks(raft.ElectionTimeout, raft),
            FormerElectionTicks = (int)Math.Ceiling(formerElectionTimeout / raft.TickInterval),
            HeartbeatTicks = Ticks(raft.HeartbeatInterval, raft),
            MaxAppendBytes = raft.MaxAppendBytes,
            MaxInflightAppends = raft.MaxInflightAppends,
            MaxInflightBytes = raft.MaxInflightBytes,
            MaxDeferredBytes = raft.MaxDeferredBytes,
            MaxUncommittedBytes = raft.MaxUncommittedBytes,
            MaxUnappliedBytes = raft.MaxUnappliedBytes,
            RetainedLogEntries = raft.RetainedLogEntries,
            RetainedLogBytes = raft.RetainedLogBytes,
            LeaseFraction = 1 - raft.LeaseClockDrift,

            // Raft gives up on a read when the client's request would time out anyway.
            ReadTimeoutTicks = Ticks(settings.Http.RequestTimeout, raft),
            SnapshotRetryTicks = Ticks(raft.SnapshotRetryInterval, raft),
            SnapshotTimeoutTicks = Ticks(raft.SnapshotTransferTimeout, raft),
        };
    }

    private static int Ticks(TimeSpan time, RaftSettings raft) => Math.Max(1, (int)Math.Ceiling(time / raft.TickInterval));
}
