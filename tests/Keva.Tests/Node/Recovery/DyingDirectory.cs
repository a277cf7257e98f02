using Keva.Journal.Checkpoints;
using Keva.Journal.Directories;
using Keva.Node.Recovery.Offline;
using Keva.Raft;
using Keva.Raft.Driver;

namespace Keva.Tests.Node.Recovery;

internal sealed class ProcessDiedException : Exception;

/// <summary>The process dies as soon as the node has its new cluster id.</summary>
internal sealed class DyingDirectory(IStoppedDirectory inner) : IStoppedDirectory
{
    public string Path => inner.Path;

    public NodeIdentity Identity => inner.Identity;

    public DateTimeOffset? LastWrite => inner.LastWrite;

    public StoppedJournal OpenJournal() => inner.OpenJournal();

    public ICheckpointStore OpenCheckpoints(GroupId group) => inner.OpenCheckpoints(group);

    public string ReadQuarantine() => inner.ReadQuarantine();

    public bool HasCheckpoint(GroupId group) => inner.HasCheckpoint(group);

    public void KeepOldFiles(RecoveredLog log) => inner.KeepOldFiles(log);

    public void FoundNewCluster(ulong cluster, ReadOnlyMemory<byte> firstConfiguration)
    {
        inner.FoundNewCluster(cluster, firstConfiguration);
        throw new ProcessDiedException();
    }

    public void JoinNewCluster(ulong cluster) => inner.JoinNewCluster(cluster);

    public void SetAdmitted(bool isAdmitted) => inner.SetAdmitted(isAdmitted);

    public void Dispose() => inner.Dispose();
}
