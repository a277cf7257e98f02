using Keva.Journal.Checkpoints;
using Keva.Raft;

namespace Keva.Node.Contracts;

/// <summary>The checkpoints of a node's replicas of spaces. No method blocks.</summary>
internal interface ISpaceCheckpoints
{
    ICheckpointStore Open(GroupId space);

    /// <summary>Whether the disk has a checkpoint of the space, even one from before the node's last restart.</summary>
    bool Exists(GroupId space);

    /// <summary>Closes and deletes the checkpoint of a space that no longer exists.</summary>
    void Delete(GroupId space);
}
