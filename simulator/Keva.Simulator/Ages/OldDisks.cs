using Keva.Journal.Checkpoints;
using Keva.Journal.Events;
using Keva.Journal.Rows;
using Keva.Node.Membership.Joining;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Simulator.Plans;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Spaces;

namespace Keva.Simulator.Ages;

/// <summary>
/// Gives the founders the disks of an old cluster: an identity, a checkpoint without keys, and a journal whose earlier rows are deleted.
/// The nodes read these disks as after any restart.
/// </summary>
internal static class OldDisks
{
    /// <summary>The state in the founders' checkpoints.</summary>
    public static StateMachine StateOf(AgePlan age) =>
        new(new SpaceStart(age.LastEntry.Index.Value, age.LastEntry.Term.Value, age.Revision));

    public static void Write(AgePlan age, string clusterName, ClusterConfiguration members, IEnumerable<SimulatedMachine> founders)
    {
        var cluster = ClusterFormation.IdOf(clusterName, members);
        var (index, term) = (age.LastEntry.Index.Value, age.LastEntry.Term);
        var start = new LogStart(age.JournalRow, new HardState(term, NodeId.None), members);
        var reset = new LogEvent(age.JournalRow, LogEventKind.Reset, index, index, term.Value, start.Encode());
        foreach (var machine in founders)
        {
            machine.Identity.Current = machine.Identity.Current with
            {
                Cluster = cluster.Value,
                FirstConfiguration = ClusterConfigurationCodec.Encode(members),
                IsAdmitted = true,
            };
            machine.Checkpoint.Metadata = new CheckpointMetadata(age.LastEntry, age.Revision, StateOf(age).StateHash, members);
            machine.Journal.Add(new JournalRow(age.JournalRow, GroupId.Zero, reset));
            machine.Journal.Sync();
            machine.Journal.Acknowledged[GroupId.Zero] = age.JournalRow;
            machine.Durable.BeginWith(age.LastEntry, start.HardState);
            machine.Configuration = members;
        }
    }
}
