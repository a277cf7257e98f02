using System.Collections.Concurrent;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Node.Telemetry;
using Keva.Raft;

namespace Keva.Node.Hosting;

/// <summary>Keeps the checkpoint of each space in a file of the working directory.</summary>
internal sealed class SpaceCheckpointsOnDisk(WorkingDirectory directory, NodeTelemetry telemetry) : ISpaceCheckpoints, IDisposable
{
    private readonly ConcurrentDictionary<GroupId, ICheckpointStore> stores = new();

    public ICheckpointStore Open(GroupId space)
    {
        var opened = telemetry.InstrumentSpace(SqliteCheckpointStore.OpenWithLoad(directory.CheckpointPathOf(space)));
        stores[space] = opened;
        return opened;
    }

    public bool Exists(GroupId space) => File.Exists(directory.CheckpointPathOf(space));

    public void Delete(GroupId space)
    {
        // Closing a checkpoint store blocks until the store's thread has ended. The caller is an actor and must not block, so close the
        // store on the thread pool.
        if (stores.TryRemove(space, out var store))
        {
            _ = Task.Run(() =>
            {
                store.Dispose();
                directory.DeleteCheckpointOf(space);
            });
        }
    }

    public void Dispose()
    {
        foreach (var store in stores.Values)
        {
            store.Dispose();
        }
    }
}
