using Keva.Journal.Checkpoints;
using Keva.Node.Contracts;
using Keva.Raft;
using Keva.Simulator.Disks;

namespace Keva.Simulator.World;

/// <summary>The checkpoints of spaces that one process has opened.</summary>
internal sealed class SimulatedSpaceCheckpoints(SimulatedCluster cluster, SimulatedMachine machine) : ISpaceCheckpoints, IDisposable
{
    private readonly List<SimulatedCheckpointStore> stores = [];

    public ICheckpointStore Open(GroupId space)
    {
        var opened = new SimulatedCheckpointStore(machine.CheckpointOf(space), cluster.After, cluster.Random.ForkRandom());
        stores.Add(opened);
        return opened;
    }

    public bool Exists(GroupId space) => machine.HasCheckpointOf(space);

    /// <summary>The file stays, as it does on a real disk if the process ends before the deletion.</summary>
    public void Delete(GroupId space)
    {
    }

    public void Crash() => stores.ForEach(store => store.Crash());

    public void Dispose() => stores.ForEach(store => store.Dispose());
}
