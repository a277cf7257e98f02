using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Store;

namespace Keva.Node.Contracts;

/// <summary>
/// Observes a running node without changing it. Each method is called by the actor that owns the object passed to the method. The observer
/// may read that object only while running inside one of that actor's message handlers. An implementation must not throw.
/// </summary>
internal interface INodeObserver
{
    /// <summary>The consensus actor has started, and uses this driver.</summary>
    void OnConsensusStarted(RaftDriver driver);

    /// <summary>The node uses this state from now on. Called at the start, and whenever a snapshot replaces the state.</summary>
    void OnStateMachine(StateMachine state);

    /// <summary>
    /// The node starts a replica of a space (a key prefix with a Raft group of its own). Returns the observer of that replica; null for
    /// none.
    /// </summary>
    INodeObserver? OnReplica(GroupId group) => null;
}
