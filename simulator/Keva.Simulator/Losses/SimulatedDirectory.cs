using Keva.Journal.Checkpoints;
using Keva.Journal.Directories;
using Keva.Node.Recovery.Offline;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Simulator.Disks;
using Keva.Simulator.World;

namespace Keva.Simulator.Losses;

/// <summary>The disk of a machine whose node is stopped, as a command of the operator opens it.</summary>
internal sealed class SimulatedDirectory(SimulatedCluster cluster, SimulatedMachine machine) : IStoppedDirectory
{
    private readonly List<Action> crashes = [];

    public string Path => machine.Name;

    public NodeIdentity Identity => machine.Identity.Current;

    public DateTimeOffset? LastWrite => null;

    public StoppedJournal OpenJournal() => new(Path, (_, events) =>
    {
        var journal = new SimulatedJournal(machine.Journal, events, cluster.After, cluster.Random.ForkRandom(), () => cluster.World.Now);
        crashes.Add(journal.Crash);
        return journal;
    });

    public ICheckpointStore OpenCheckpoints(GroupId group)
    {
        var disk = group == GroupId.Zero ? machine.Checkpoint : machine.CheckpointOf(group);
        var checkpoints = new SimulatedCheckpointStore(disk, cluster.After, cluster.Random.ForkRandom());
        crashes.Add(checkpoints.Crash);
        return checkpoints;
    }

    public string ReadQuarantine() => machine.OpenHistoryFiles().Quarantine;

    public bool HasCheckpoint(GroupId group) => group == GroupId.Zero || machine.HasCheckpointOf(group);

    // No seed goes back to an older release.
    public void KeepOldFiles(RecoveredLog log)
    {
    }

    public void FoundNewCluster(ulong cluster, ReadOnlyMemory<byte> firstConfiguration) =>
        machine.Identity.Current = Identity.AsFounderOf(cluster, firstConfiguration);

    public void JoinNewCluster(ulong cluster) => machine.Identity.Current = Identity.AsJoinerOf(cluster);

    public void SetAdmitted(bool isAdmitted) => machine.Identity.Current = Identity with { IsAdmitted = isAdmitted };

    /// <summary>Ends the command at once. The disk never answers it again.</summary>
    public void Crash() => crashes.ForEach(crash => crash());

    public void Dispose()
    {
    }
}
