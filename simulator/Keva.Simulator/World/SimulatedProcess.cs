using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using Akka.Hosting;
using Keva.Journal;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Health.Fitness;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Settings;
using Keva.Node.Journaling;
using Keva.Node.Membership.Removals;
using Keva.Node.Memory;
using Keva.Node.Placement.Moves;
using Keva.Node.Routing;
using Keva.Node.Services;
using Keva.Node.Services.Operations;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Simulator.Actors;
using Keva.Simulator.Ages;
using Keva.Simulator.Applications.Wire;
using Keva.Simulator.Disks;
using Keva.Simulator.Losses;
using Keva.Simulator.Network;
using Keva.Simulator.Plans;
using Keva.Simulator.Rules;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Simulator.World;

/// <summary>
/// One run of a node, from its start to its end. The product's <see cref="NodeLifecycle"/> starts and stops the node, on simulated ports.
/// </summary>
internal sealed class SimulatedProcess : INodeObserver, ICheckedServer
{
    private static readonly KevaFailure NotListening = new(KevaError.NotReady, "The node refuses the connection.");

    private readonly SimulatedCluster cluster;
    private readonly SimulatedCheckpointStore checkpoints;
    private readonly SimulatedSpaceCheckpoints spaces;
    private readonly Dictionary<GroupId, SimulatedReplica> replicas = [];
    private readonly Dictionary<GroupId, UncheckedReplica> uncheckedReplicas = [];
    private readonly NodeSettings settings;
    private readonly InlineContext calls;
    private readonly NodeLifecycle node;
    private readonly ActorRegistry actors;
    private readonly NodeStatistics statistics = new();
    private readonly OldAge? age;

    // When the last message from each node arrived.
    private readonly Dictionary<NodeId, TimeSpan> lastHeardFrom = [];
    private WatchedJournal? journal;
    private ClientPort? port;
    private ClusterConfiguration? checkedConfiguration;

    public SimulatedProcess(SimulatedCluster cluster, SimulatedMachine machine, NodeSettings settings)
    {
        this.cluster = cluster;
        this.settings = settings;
        calls = new InlineContext(cluster.World);
        Machine = machine;
        Incarnation = ++machine.Incarnations;
        Id = machine.Identity.Current.Node;

        // In an old cluster, each member's first process has run since its machine booted.
        age = Incarnation == 1 && machine.HasData ? cluster.Age : null;
        Host = cluster.World.AddHost($"{machine.Name}.{Incarnation}", atBoot: age is not null);
        StartedAt = RunningSince = cluster.World.Now;
        checkpoints = new SimulatedCheckpointStore(machine.Checkpoint, cluster.After, cluster.Random.ForkRandom());
        spaces = new SimulatedSpaceCheckpoints(cluster, machine);
        Memory = new NodeMemory(cluster.BudgetsOf(machine));
        Network = new SimulatedPeerNetwork(cluster.Network, this);
        Gossip = new SimulatedGossip(cluster.Network, this);
        Actors = cluster.Plan.Actors == ActorsPlan.None ? null : new SimulatedActorCluster(cluster, this, cluster.ActorRandom.Fork());
        node = new NodeLifecycle(settings, CreatePorts());
        var system = Host.StartSystem("keva");
        system.EventStream.Subscribe(new ReplyRef(OnUnhandled), typeof(UnhandledMessage));
        actors = ActorRegistry.For(system);
        Run(() => StartAsync(new ActorSystemPort(system, "node", Actors)));
    }

    public SimulatedMachine Machine { get; }

    public NodeMemory Memory { get; }

    public int Incarnation { get; }

    public NodeId Id { get; }

    public string Name => Machine.Name;

    public DeterministicHost Host { get; }

    public SimulatedPeerNetwork Network { get; }

    public SimulatedGossip Gossip { get; }

    public InboundPeers Inbound => node.State.Inbound;

    public NodeFitness Fitness => node.State.Fitness;

    /// <summary>The node's view of the Akka cluster; null if there is none.</summary>
    public SimulatedActorCluster? Actors { get; }

    public ClusterViewHolder Views => node.State.Views;

    /// <summary>What <c>/health/ready</c> says.</summary>
    public bool IsReady => node.State.Readiness.AddTo(Views.Current).IsReady;

    /// <summary>The spaces that the node knows.</summary>
    public SpaceDirectory Spaces => node.State.Spaces;

    /// <summary>
    /// The actor that receives the requests of clients. Null for a moment after the start, and when the node accepts no more requests.
    /// </summary>
    public IActorRef? Gateway => port is { IsOpen: true } ? Spaces.MainGateway : null;

    /// <summary>Null while the node takes no HTTP connections.</summary>
    public SimulatedFront? Front => port?.Http;

    /// <summary>Null for a moment after the start.</summary>
    public NodeParts? Parts => node.Parts;

    public RaftDriver? Driver { get; private set; }

    public RaftCore Core => Driver!.Core;

    public StateMachine? State { get; private set; }

    public LogMirror Mirror { get; } = new();

    public LogIndex CheckedCommit { get; set; }

    public ClusterConfiguration? CheckedConfiguration
    {
        get => checkedConfiguration;
        set
        {
            if (!ReferenceEquals(value, checkedConfiguration))
            {
                checkedConfiguration = value;
                ConfiguredSince = cluster.World.Now;
                Machine.Configuration = value;
            }
        }
    }

    /// <summary>When the node began to use its present configuration.</summary>
    public TimeSpan ConfiguredSince { get; private set; }

    /// <summary>The last entry that consensus has passed to the store.</summary>
    public LogIndex LastSentToStore { get; set; }

    public bool IsEnded { get; private set; }

    public bool IsStopping { get; private set; }

    /// <summary>Whether the node was asked to leave and has not answered yet.</summary>
    public bool IsLeaving { get; set; }

    public TimeSpan StartedAt { get; }

    /// <summary>When the process started, or when its last pause ended.</summary>
    public TimeSpan RunningSince { get; private set; }

    /// <summary>
    /// Whether consensus began with the term and the vote in the journal (§3.8). While the journal accepts no writes, the checkpoint may
    /// reach a later term. The server then begins with that term and without a vote, because it has sent no vote in that term.
    /// </summary>
    public bool HasRestoredHardState { get; private set; } = true;

    /// <summary>How many chunks of snapshots the node has received because it lagged behind.</summary>
    public int SnapshotChunks { get; set; }

    /// <summary>The latest term in which this node was the leader.</summary>
    public Term LastTermLed { get; set; }

    public bool IsLeader => Driver is { IsLeader: true };

    public bool IsJournalWriting => Driver is not null && Machine.Durable.IsWriting;

    /// <summary>
    /// Whether the disk was full when the node wanted to write its identity. The node may stop because of this after the disk has free
    /// space again.
    /// </summary>
    public bool WasIdentityRefused { get; private set; }

    /// <summary>Whether the journal has met a failed disk. Such a journal cannot be used any more.</summary>
    public bool HasFailedJournal { get; set; }

    HardState ICheckedServer.DurableHardState => Machine.Durable.HardState;

    public bool HoldsDurably(EntryId id) => Machine.HoldsDurably(Id, id);

    public void OnArrived(SimulatedProcess from) => lastHeardFrom[from.Id] = cluster.World.Now;

    public bool HasHeardSince(NodeId node, TimeSpan moment) => lastHeardFrom.TryGetValue(node, out var heard) && heard > moment;

    /// <summary>Ends the process at once, like a power failure or <c>kill -9</c>.</summary>
    public void Crash()
    {
        if (IsEnded)
        {
            return;
        }

        End(() =>
        {
            journal?.Crash();
            checkpoints.Crash();
            spaces.Crash();
        });
    }

    /// <summary>Sends a message to one of the node's actors, if the actor exists.</summary>
    public void Ask<T>(object message, Action<object> onReply)
        where T : ActorBase => Find<T>()?.Tell(message, new ReplyRef(onReply));

    /// <summary>Gives the node an operator's request to remove a member, as the HTTP interface does.</summary>
    public void Remove(RemoveMember request, Action<RemovalEnded> onEnded)
    {
        if (!TryOperate(operations => operations.Members.RemoveAsync(request), onEnded))
        {
            cluster.After(TimeSpan.Zero, () => onEnded(new RemovalEnded(NotListening)));
        }
    }

    /// <summary>Ends a pause of the process.</summary>
    public void Resume()
    {
        RunningSince = cluster.World.Now;
        Host.Resume();
    }

    /// <summary>Calls the node's service layer, as HTTP does. Returns false if the node refuses connections.</summary>
    public bool TryUse<T>(Func<NodeServices, Task<T>> call, Action<T> onAnswer)
    {
        if (Gateway is null)
        {
            return false;
        }

        OnRequestBegun();
        calls.Run(() => call(Parts!.Services), answer =>
        {
            onAnswer(answer);
            OnRequestEnded();
        });
        return true;
    }

    public IReadOnlyList<string> ForeignSeeds => statistics.Gossip.ForeignSeeds.SeedsAt(Host.TimeProvider.GetElapsedTime(0));

    public void OnRequestBegun() => port!.OnRequestBegun();

    public void OnRequestEnded() => port!.OnRequestEnded();

    public bool TryCall<T>(Func<IKeyStore, Task<T>> call, Action<T> onAnswer) => TryUse(all => call(all.Keys), onAnswer);

    /// <summary>Like <see cref="TryCall"/>, for a request that a client keeps in order to repeat it.</summary>
    public bool TryServe(object request, Action<object> onAnswer) => TryCall<object>(
        async store => request switch
        {
            ClientRead read => await store.GetAsync(read.Key, read.Consistency),
            ClientListing listing => await store.ListAsync(listing.Range, listing.Consistency),
            ClientWrite write => await store.WriteAsync(new WriteRequest(write.Command, write.Routing)),
            WriteRequest write => await store.WriteAsync(write),
            _ => throw new ArgumentException($"{request} is no request of a client", nameof(request)),
        },
        onAnswer);

    /// <summary>Gives the node an operator's request to move keys.</summary>
    public void TryChangeLayout(Func<LayoutOperations, Task<KevaFailure?>> request, Action<KevaFailure?> onAnswer) =>
        TryOperate(operations => request(operations.Layouts), onAnswer);

    /// <summary>Calls what the routes for operators call. Returns false if the node refuses connections.</summary>
    public bool TryOperate<T>(Func<OperatorServices, Task<T>> call, Action<T> onAnswer) => TryUse(all => call(all.Operations), onAnswer);

    /// <summary>Writes past the rules and the router, as the node itself does for an operator.</summary>
    public void WriteToGroupZero(ICommand command) =>
        Gateway?.Tell(new ClientWrite(command, WriteRouting.Forward), new ReplyRef(static _ => { }));

    /// <summary>Sends a request past the router. The request is lost if this node does not know the group.</summary>
    public void SendToGroup(uint group, object request, Action<object> onAnswer)
    {
        var target = group == 0 || Gateway is null ? Gateway
            : Spaces.Table.All.FirstOrDefault(space => space.Group == group) is { } space ? Spaces.Find(space)?.Gateway
            : null;
        target?.Tell(request, new ReplyRef(onAnswer));
    }

    /// <summary>Sends SIGTERM. Calls <paramref name="stopped"/> when the process has ended in order.</summary>
    public void Stop(Action stopped)
    {
        IsStopping = true;
        var isUndisturbed = cluster.IsHealed;

        // A paused process gets the signal when it continues.
        Host.Run(new ActionRunnable(() => Run(async () =>
        {
            var isComplete = await node.StopAsync(mustLeave: false, CancellationToken.None);
            cluster.Guard(() => Rule.Require(isComplete || !isUndisturbed, "a stop without faults needs no timeout", $"{this}"));
            await node.DisposeAsync();
            cluster.After(TimeSpan.Zero, () => Exit(stopped));
        })));
    }

    // Akka also counts a message as unhandled if its handler is an expression with the value false.
    private void OnUnhandled(object report)
    {
        var unhandled = (UnhandledMessage)report;
        cluster.Guard(() => throw new BrokenRuleException(
            "actors handle every message", $"{unhandled.Recipient.Path} of {this} has ignored {unhandled.Message.GetType().Name}"));
    }

    public void OnConsensusStarted(RaftDriver driver)
    {
        Driver = driver;
        var durable = Machine.Durable.HardState;
        var reached = Machine.Checkpoint.Metadata?.Applied.Term ?? Term.Zero;
        HasRestoredHardState = driver.Core.HardState == (reached > durable.Term ? new HardState(reached, NodeId.None) : durable);
        if (age is not null)
        {
            // The consensus actor is still in its constructor.
            cluster.After(TimeSpan.Zero, () => age.PassYears(Host, OldCounters.ActorsOf(Parts!.Root)));
        }
    }

    public void OnStateMachine(StateMachine state)
    {
        if (State is not null)
        {
            cluster.OnStateReplaced(this, state);
        }

        State = state;
        LastSentToStore = new LogIndex(state.AppliedIndex);
    }

    public INodeObserver OnReplica(GroupId group) => cluster.ChecksRules
        ? replicas[group] = new SimulatedReplica(cluster, this, group)
        : uncheckedReplicas[group] = new UncheckedReplica();

    /// <summary>The latest replica of a space that this process has started; null if there is none.</summary>
    public SimulatedReplica? ReplicaOf(GroupId group) => replicas.GetValueOrDefault(group);

    /// <summary>For runs that do not check Raft's rules: this node's part of any group; null until it has started.</summary>
    public (RaftCore Core, StateMachine State)? PartOf(GroupId group)
    {
        var replica = uncheckedReplicas.GetValueOrDefault(group);
        var (driver, state) = group == GroupId.Zero ? (Driver, State) : (replica?.Driver, replica?.State);
        return driver is null || state is null ? null : (driver.Core, state);
    }

    /// <summary>The nodes that gossip has last reported to this node.</summary>
    public IReadOnlyList<GossipPeer> Gossiped { get; set; } = [];

    public override string ToString() => Host.Name;

    private async Task StartAsync(ActorSystemPort system)
    {
        try
        {
            await node.StartAsync(system, CancellationToken.None);
        }
        catch (OperationCanceledException) when (IsStopping)
        {
            // The stop has aborted the start, and ends the process.
        }
    }

    private NodePorts CreatePorts() => new()
    {
        Clock = Host.TimeProvider,
        BootClock = Host.BootClock,
        RevisionClock = ClockOfRevisions(),

        // Only the actors' own timeouts apply. This one would hide a request that an actor has forgotten.
        AnswerTimeout = Timeout.InfiniteTimeSpan,
        Random = cluster.Random.ForkRandom(),
        NewId = () => (ulong)cluster.FeatureRandom.NextId(),
        Journal = new JournalPlugin("the journal", KevaJournalActor.PropsOver(OpenJournal), () => journal?.Statistics ?? default),
        Checkpoints = checkpoints,
        SpaceCheckpoints = spaces,
        Identities = Machine.Identity.Open(cluster.After, IdentityProblem, () => IsEnded),
        History = Machine.OpenHistoryFiles(),
        SaveFile = SaveFile,
        LastWriteBeforeStart = null,
        Directory = new SimulatedRepairDirectory(cluster, Machine),
        Backups = new SimulatedBackupStorage(this),
        ReadDesiredState = () => Machine.Supervisor!.ReadDesiredState(),
        Memory = Memory,
        CollectGarbage = static () => { },
        Network = Network,
        Links = Network,
        Gossip = Gossip,
        GossipKeys = Gossip,
        Admission = null,
        CreateFront = CreateFront,

        // The version is a part of messages. The real version would make a seed run differently after each commit.
        Version = "0.0.0+simulated",
        Logger = cluster.Logger,
        AccessLogger = cluster.Logger,
        Statistics = statistics,
        Observer = this,
        OnLeft = () => cluster.Stop(Machine),
        OnFailure = (_, cause) => cluster.OnNodeFailed(this, cause),
        Restart = Machine.Supervisor is { } supervisor ? () => supervisor.Restart(this) : null,
    };

    private WatchedJournal OpenJournal(IJournalEvents events)
    {
        journal = new WatchedJournal(
            Machine.Journal,
            events,
            group => cluster.ChecksRules ? Machine.DurableOf(group) : null,
            cluster.After,
            cluster.Random.ForkRandom(),
            () => cluster.World.Now,
            incident => cluster.OnJournal(this, incident))
        {
            OnWrite = write => ReplicaOf(write.Group)?.OnJournalWrite(write),
        };
        return journal;
    }

    private ClientPort CreateFront(NodeParts parts)
    {
        port = new ClientPort(cluster, cluster.ServesHttp ? new SimulatedFront(cluster, this, settings, parts.Layer) : null);
        return port;
    }

    /// <summary>Runs code of the node that awaits. An exception is a failure of the node.</summary>
    private void Run(Func<Task> work)
    {
        new ProcessContext(this).Post(state => _ = GuardAsync(), state: null);

        async Task GuardAsync()
        {
            try
            {
                await work();
            }
            catch (Exception exception)
            {
                cluster.OnNodeFailed(this, exception);
            }
        }
    }

    private void Exit(Action stopped)
    {
        if (IsEnded)
        {
            return;
        }

        End(() =>
        {
            journal?.Dispose();
            checkpoints.Dispose();
            spaces.Dispose();
        });
        stopped();
    }

    private void End(Action closeFiles)
    {
        IsEnded = true;
        Host.Abort();
        closeFiles();
        Network.OnProcessEnded();
        Gossip.OnProcessEnded();
        Machine.Process = null;
    }

    private TimeProvider ClockOfRevisions()
    {
        var random = new SeededRandom(cluster.Seed ^ (Machine.Number << 20) ^ (Incarnation << 24));
        if (cluster.Plan.Order is not null)
        {
            Host.ClockDriftPartsPerMillion = random.Pick([-5_000, 5_000]);
        }

        return cluster.Plan.HasErraticCounters ? new ErraticClock(Host.TimeProvider, random) : Host.TimeProvider;
    }

    private void SaveFile(string name, Action<Stream> write, Action<string?> completed)
    {
        Machine.SaveFile(name, write, completed);
        var verdict = Machine.OpenHistoryFiles().Quarantine.Split(' ')[0];
        cluster.Guard(() => Rule.Require(
            verdict.Length == 0 || verdict == Machine.DeservedQuarantine?.Name || cluster.Histories is not null,
            "no false verdict",
            $"{this} is in quarantine: {verdict}"));
    }

    private string? IdentityProblem()
    {
        WasIdentityRefused |= Machine.Journal.IsFull;
        return Machine.Journal.IsFull ? "the disk is full" : null;
    }

    private IActorRef? Find<T>()
        where T : ActorBase => actors.TryGet<T>(out var actor) ? actor : null;

    private sealed class UncheckedReplica : INodeObserver
    {
        public RaftDriver? Driver { get; private set; }

        public StateMachine? State { get; private set; }

        public void OnConsensusStarted(RaftDriver driver) => Driver = driver;

        public void OnStateMachine(StateMachine state) => State = state;
    }
}
