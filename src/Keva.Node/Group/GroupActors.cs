using Akka.Actor;
using Keva.Node.Base;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Group.Consensus;
using Keva.Node.Group.Snapshots;
using Keva.Node.Group.Watching;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Group;

/// <summary>The actors that a node has for each Raft group of which it is a member.</summary>
internal sealed record GroupActors(IActorRef Consensus, IActorRef Store, IActorRef Snapshots, IActorRef Watching)
{
    /// <param name="parent">The actor that stops the node if one of the group's actors fails.</param>
    /// <param name="consensus">The settings and dependencies of the consensus.</param>
    /// <param name="state">The settings and dependencies of the store.</param>
    /// <param name="groups">What all groups of the node have in common.</param>
    /// <param name="journal">The actor that stores the logs of all groups.</param>
    /// <param name="gateway">The actor that passes on clients' requests to this group.</param>
    /// <param name="membership">The actor that is notified of the group's members.</param>
    public static GroupActors Start(
        IActorRefFactory parent,
        RaftActorSetup consensus,
        StoreActorSetup state,
        GroupSetup groups,
        IActorRef journal,
        IActorRef gateway,
        IActorRef membership)
    {
        var maxWatchers = state.Memory.Node.Budgets.MaxWatchersOfGroup;
        var watching = parent.ActorOf(
            ActorProps.Create(() => new KeyWatchActor(state.HistoryBytes, state.Statistics) { MaxWatchers = maxWatchers }), "watching");
        var store = parent.ActorOf(ActorProps.Create(() => new StoreActor(state, gateway, watching)), "store");
        var chunkBytes = groups.SnapshotChunkBytes;
        var snapshots = parent.ActorOf(ActorProps.Create(() => new SnapshotActor(state.Checkpoints, store, chunkBytes, state.Logger)
        {
            NeedsLatest = consensus.Group != GroupId.Zero,
            CollectGarbage = groups.CollectGarbage,
        }), "snapshots");
        var collaborators = new RaftCollaborators(journal, store, snapshots, gateway, membership);
        var raft = parent.ActorOf(ActorProps.Create(() => new RaftActor(consensus, collaborators)), "raft");
        gateway.Tell(new GatewayOpened(raft, store, watching));
        return new GroupActors(raft, store, snapshots, watching);
    }

    /// <summary>Combines the content of the journal and of the checkpoint.</summary>
    /// <param name="log">The content of the journal.</param>
    /// <param name="checkpoint">The content of the checkpoint.</param>
    /// <param name="first">
    /// Returns the configuration with which the group begins, if neither the journal nor the checkpoint contains one.
    /// </param>
    /// <param name="logger">Logs how much data was loaded.</param>
    /// <exception cref="RecoveryException">The journal and the checkpoint do not match.</exception>
    public static (RecoveredServer Server, ClusterConfiguration Configuration) Recover(
        RecoveredLog log, CheckpointLoaded checkpoint, Func<ClusterConfiguration> first, ILogger logger)
    {
        var configuration = checkpoint.Configuration ?? log.StartConfiguration ?? first();
        var applied = new EntryId(new LogIndex(checkpoint.State.AppliedIndex), new Term(checkpoint.State.AppliedTerm));
        var server = Raft.Driver.Recovery.Combine(log, applied, configuration);
        server.Log.RecallTerms(checkpoint.Terms);
        NodeLog.Recovered(logger, checkpoint.State.Count, applied.Index.Value, log.Entries.Count, server.HardState.Term.Value);

        // A new journal does not contain the configuration with which its log begins. So return a LogReset, which makes Raft write this
        // configuration to the journal.
        return (
            log.StartConfiguration is null && server.Reset is null ? server with { Reset = new LogReset(applied, configuration) } : server,
            configuration);
    }
}
