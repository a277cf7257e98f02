using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Dispatch;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Group.Consensus;
using Keva.Node.Group.Feeds;
using Keva.Node.Group.Requests;
using Keva.Node.Health.Fitness;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Store.Spaces;

namespace Keva.Node.Group;

/// <summary>
/// Runs this node's replica of a Raft group, whether group 0 or a space: owns its gateway, loads its data, and starts its actors. The
/// parent of these actors owns the host, and passes the answers of journal and checkpoint to <see cref="OnLoadResult"/>.
/// </summary>
internal sealed class GroupHost : IDisposable
{
    private readonly IActorContext parent;
    private readonly GroupSetup setup;
    private readonly GroupId group;
    private readonly ulong session;
    private readonly ICheckpointStore checkpoints;
    private readonly NodeStatistics statistics;
    private readonly NodeMemory.Account memory;
    private readonly ClusterViewHolder views;
    private IActorRef journal = ActorRefs.Nobody;
    private WatchedReplica? watched;

    /// <summary>Starts only the gateway, which refuses requests until <see cref="Start"/>.</summary>
    public GroupHost(
        IActorContext parent,
        GroupSetup setup,
        GroupId group,
        GatewayOptions options,
        ICheckpointStore checkpoints,
        ClusterViewHolder views,
        NodeStatistics statistics)
    {
        this.parent = parent;
        this.setup = setup;
        this.group = group;
        this.checkpoints = checkpoints;
        this.statistics = statistics;
        this.views = views;
        session = options.Session;
        memory = setup.Memory.Open(group);
        Gateway = parent.ActorOf(
            ActorProps.Create(() =>
                new HttpGatewayActor(options, views, setup.Now, setup.Clock.GetUtcNow, statistics.Gateway, statistics.TracedWrites)),
            "gateway");
    }

    public IActorRef Gateway { get; }

    /// <inheritdoc cref="StoreActorSetup.EmptyUntil"/>
    public long EmptyUntil { get; init; }

    /// <summary>The content of the journal, from its loading until <see cref="Start"/>.</summary>
    public RecoveredLog? Log { get; private set; }

    /// <summary>The state with which the replica begins, from its loading until <see cref="Start"/>.</summary>
    public CheckpointLoaded? Checkpoint { get; set; }

    /// <summary>Null until <see cref="Start"/>.</summary>
    public GroupActors? Actors { get; private set; }

    public static bool IsLoadResult(object message) => message is JournalRecovered or CheckpointLoaded or CheckpointRefused;

    /// <param name="journalActor">The actor that stores the logs of all groups.</param>
    public void Load(IActorRef journalActor)
    {
        var self = parent.Self;
        journal = journalActor;
        journal.Tell(new RecoverJournal(group), self);
        checkpoints.Load(new CheckpointLoader(message => self.Tell(message, ActorRefs.NoSender)));
    }

    /// <summary>Returns whether both the log and the checkpoint are loaded now.</summary>
    /// <exception cref="NodeStartException">The checkpoint cannot be used.</exception>
    public bool OnLoadResult(object loadResult)
    {
        if (loadResult is CheckpointRefused refused)
        {
            throw new NodeStartException(refused.Problem);
        }

        Log ??= (loadResult as JournalRecovered)?.Log;
        Checkpoint ??= loadResult as CheckpointLoaded;
        return Log is not null && Checkpoint is not null;
    }

    /// <param name="publishSpaces">See <see cref="StoreActorSetup.ShowSpaces"/>.</param>
    /// <exception cref="RecoveryException">The journal and the checkpoint do not match.</exception>
    public GroupActors Start(
        ClusterIdentity identity,
        RaftOptions options,
        GroupMembership members,
        Random random,
        INodeObserver? observer,
        Action<SpaceTable> publishSpaces)
    {
        var (server, configuration) = GroupActors.Recover(Log!, Checkpoint!, members.First, setup.Logger);
        var raft = new RaftActorSetup(identity, options, members.Rules, server, random, setup.Now, setup.Clock, setup.Logger, observer)
        {
            Group = group,
            JournalBusyFor = setup.JournalBusyFor,
            JournalStalledBy = setup.JournalStalledBy,
            BootClock = setup.BootClock,
            Memory = memory,
            Revisions = setup.Revisions,
            IsWatched = () => statistics.Store.IsWatched,
            Guard = members.Guard,
            Fitness = setup.Fitness,
            Quarantine = setup.Quarantine,
        };
        var state = new StoreActorSetup(
            Checkpoint!.State,
            session,
            configuration,
            checkpoints,
            setup.Journal,
            setup.Store.HistoryBytes,
            setup.Clock,
            setup.Logger,
            statistics.Store,
            observer)
        {
            Memory = memory,
            Revisions = setup.Revisions,
            ShowSpaces = publishSpaces,
            EmptyUntil = EmptyUntil,
            Feed = setup.Feeds.Open(group.Value, () => views.Current switch
            {
                { Quarantine: not null } => FeedState.Missing,
                { IsReady: true } => FeedState.Live,
                _ => FeedState.Stale,
            }),
        };

        // The list would keep its entries in memory after the log is trimmed.
        Log = null;
        Checkpoint = null;
        Actors = GroupActors.Start(parent, raft, state, setup, journal, Gateway, members.Listener);
        watched = new WatchedReplica(
            () => views.Current.Leader == identity.Self,
            [new(Actors.Store, () => statistics.Store.Steps), new(Gateway, () => statistics.Gateway.Received)]);
        setup.Fitness.Add(watched);
        return Actors;
    }

    /// <summary>Gives the group's share of memory to the node's other groups.</summary>
    public void Dispose()
    {
        memory.Dispose();
        if (watched is not null)
        {
            setup.Fitness.Remove(watched);
        }
    }
}
