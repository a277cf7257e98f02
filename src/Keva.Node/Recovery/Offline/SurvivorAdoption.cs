using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Node.Recovery.Replicas;
using Keva.Node.Recovery.Restores;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;

namespace Keva.Node.Recovery.Offline;

/// <summary>
/// Prepares a stopped node to join a cluster that was recovered from another survivor. The node keeps its id and its replicas of spaces, so
/// the Raft groups of these spaces continue as if the node had only been down. The node forgets the main Raft group, because that group's
/// log may differ from the one that the recovered cluster continues.
/// </summary>
internal static class SurvivorAdoption
{
    /// <summary>Checks the directory, and changes nothing. Returns the node's identity.</summary>
    /// <exception cref="IOException">The directory cannot be used. The message says why.</exception>
    public static NodeIdentity Check(string path, ClusterId cluster)
    {
        using var directory = StoppedDirectory.Open(path);
        Require(directory, cluster);
        return directory.Identity;
    }

    /// <summary>Each step leaves a directory that can be read, so an interrupted adoption can be repeated.</summary>
    /// <exception cref="IOException">The directory cannot be used or written. The message says why.</exception>
    public static async Task RunAsync(IStoppedDirectory directory, ClusterId cluster)
    {
        Require(directory, cluster);
        using var journal = directory.OpenJournal();
        directory.KeepOldFiles(await journal.ReadAsync(GroupId.Zero));

        // The node gets the new cluster's id last. With that id and its old log, it could mix two histories.
        directory.SetAdmitted(isAdmitted: false);
        var empty = new LogReset(EntryId.Zero, ClusterConfiguration.Empty);
        await journal.WriteAsync(new JournalWrite(GroupId.Zero, Sequence: 1, HardState: null, empty, Entries: null));
        using var checkpoints = directory.OpenCheckpoints(GroupId.Zero);
        using var checkpoint = await CheckpointBuilder.BeginAsync(checkpoints);
        await checkpoint.InstallAsync(EntryId.Zero, revision: 0, ClusterConfiguration.Empty);
        directory.JoinNewCluster(cluster.Value);
    }

    private static void Require(IStoppedDirectory directory, ClusterId cluster)
    {
        StoppedNode.RequireRecoverable(directory);
        if (directory.Identity.Cluster == cluster.Value)
        {
            throw new ClusterRecoveryException(
                $"'{directory.Identity.Name}' belongs to the cluster {cluster} already; nothing was changed. "
                + "--into takes the id of the new cluster, and the directory of another survivor");
        }
    }
}
