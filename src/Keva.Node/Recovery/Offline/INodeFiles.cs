using Keva.Journal.Checkpoints;
using Keva.Journal.Directories;
using Keva.Raft;
using Keva.Raft.Driver;

namespace Keva.Node.Recovery.Offline;

/// <summary>The journal and the checkpoints of a node that does not run. The simulator has an implementation of its own.</summary>
internal interface INodeFiles
{
    StoppedJournal OpenJournal();

    /// <summary>Opens the checkpoint of a Raft group, and creates it if it does not exist.</summary>
    ICheckpointStore OpenCheckpoints(GroupId group);
}

/// <summary>The working directory of a stopped node, which cannot start until this object is disposed of.</summary>
internal interface IStoppedDirectory : INodeFiles, IDisposable
{
    string Path { get; }

    NodeIdentity Identity { get; }

    /// <summary>When the node last wrote to its journal; null if that is not known.</summary>
    DateTimeOffset? LastWrite { get; }

    /// <summary>The content of the file with the node's quarantine; empty if there is none.</summary>
    string ReadQuarantine();

    bool HasCheckpoint(GroupId group);

    /// <inheritdoc cref="UpgradeCopy.KeepBeforeRecovery"/>
    void KeepOldFiles(RecoveredLog log);

    /// <inheritdoc cref="WorkingDirectory.FoundAnew"/>
    void FoundNewCluster(ulong cluster, ReadOnlyMemory<byte> firstConfiguration);

    /// <inheritdoc cref="WorkingDirectory.SwitchCluster"/>
    void JoinNewCluster(ulong cluster);

    /// <inheritdoc cref="WorkingDirectory.SetAdmitted"/>
    void SetAdmitted(bool isAdmitted);
}
