using Akka.Actor;
using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Copies;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Transfer;
using Keva.Node.Contracts;
using Keva.Node.Gossip;
using Keva.Node.Group;
using Keva.Node.Group.Events;
using Keva.Node.Membership.Removals;
using Keva.Node.Membership.Stops;
using Keva.Node.Placement.Moves;
using Keva.Node.Placement.Replicas;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Restores;
using Keva.Node.Routing;
using Keva.Node.Services.Versions;

namespace Keva.Node.Services.Operations;

/// <summary>What operators can ask of a node.</summary>
internal sealed class OperatorServices
{
    // Consensus gives up on a change of members after ten election timeouts. This timeout is usually longer, so the caller gets an answer.
    private static readonly TimeSpan MembershipTimeout = TimeSpan.FromMinutes(1);

    private readonly ServiceSetup setup;
    private readonly GroupStores groups;
    private readonly SpaceSnapshots snapshots;

    /// <param name="keys">The whole store.</param>
    /// <param name="groups">The Raft groups one by one, past the rules and the router.</param>
    public OperatorServices(ServiceSetup setup, IKeyStore keys, GroupStores groups)
    {
        this.setup = setup;
        this.groups = groups;
        var actors = setup.Actors;
        var clock = setup.Clock;
        var removals = actors.Get<RemovalStarterActor>();
        var uses = new KeyUsageSurvey(actors, Views, setup.ServesEtcd, clock);
        var replicas = new ReplicaSurvey(Views, Directory, actors, clock);
        var barrier = new ReplicaBarrier(Views, Directory, actors, clock);
        snapshots = new SpaceSnapshots(groups, Directory, setup.RequestTimeout + ServiceSetup.AnswerGrace, clock);
        Upgrade = new ClusterUpgrade(groups.Main, clock);
        Members = new ClusterService(setup.NodeActor, actors, Views, MembershipTimeout, clock, setup.OnLeft);
        Gossip = new GossipService(actors, setup.RequestTimeout, setup.Admission);
        Events = new ClusterEventService(actors.Get<HttpGatewayActor>(), setup.RequestTimeout);
        Layouts = new LayoutOperations(groups, Directory, uses.RunAsync, clock) { Barrier = barrier };
        Spaces = new SpaceOperations(groups.Main, keys, Directory, clock)
        {
            Barrier = barrier,
            Groups = groups,
            Layouts = Layouts,
            Uses = uses,
        };
        var dormant = new DormantReplicas(actors, setup.Checkpoints, clock);
        Replicas = new ReplicaInventory(groups.Main, Views, Directory, replicas, dormant, setup.Statistics.Store, NewestWriteAt);
        Recovery = new SpaceRecovery(groups.Main, Spaces, Directory, actors, clock) { Replicas = replicas, Views = Views };
        Repairs = new LocalRepairCluster(Recovery, Views, removals, clock);
        Backups = new BackupSource(
            groups.Main, GroupsOfBackup, () => GroupsWithoutLayout.LayoutToCopy(Directory.Table), new MoveHold(groups.Main).SetAsync)
        {
            Revisions = new BackupRevision(groups, Directory, clock),
            VersionRules = () => Directory.Table.VersionRules,
        };
        Changes = new ChangeSource(setup.Feeds, groups, Directory, Views, actors, clock);
        Followers = new FollowerRegistry(groups.Main, clock);
        Stops = new StopPermits(groups.Main, actors, Views, setup.Readiness, setup.Names, clock);
        Departure = new Departure(removals, Stops, Views, clock);
        Restore = new SpreadRestore(keys, groups, Layouts, Directory, clock);
        MissingKeys = new MissingKeysRestorer(keys, Directory, clock);
        Versions = new VersionRuleService(groups.Main, Directory, () => barrier.WaitAsync());
    }

    public ClusterViewHolder Views => setup.Views;

    public SpaceDirectory Directory => setup.Spaces;

    /// <summary>The parent of the node's actors.</summary>
    public IActorRef NodeActor => setup.NodeActor;

    public ChangeSource Changes { get; }

    public FollowerRegistry Followers { get; }

    public StopPermits Stops { get; }

    public Departure Departure { get; }

    /// <summary>Group 0, past the rules and the router.</summary>
    public IKeyStore Main => groups.Main;

    public ClusterUpgrade Upgrade { get; }

    public ClusterService Members { get; }

    public GossipService Gossip { get; }

    public ClusterEventService Events { get; }

    public LayoutOperations Layouts { get; }

    public SpaceOperations Spaces { get; }

    public ReplicaInventory Replicas { get; }

    public SpaceRecovery Recovery { get; }

    public IRepairCluster Repairs { get; }

    public BackupSource Backups { get; }

    public BackupSlot BackupSlot { get; } = new();

    public SpreadRestore Restore { get; }

    public MissingKeysRestorer MissingKeys { get; }

    public VersionRuleService Versions { get; }

    private DateTimeOffset? NewestWriteAt() => Views.LastContact(setup.Clock) ?? setup.LastWriteBeforeStart;

    private IReadOnlyList<BackupGroup> GroupsOfBackup() => setup.Actors.TryGet<StoreActor>(out var state)
        ? [
            new(default, new ReplicaSnapshots(groups.Main, state, setup.Checkpoints, setup.Clock).OpenAsync, ProbeAsync: null),
            .. snapshots.GroupsOf(Views.Current),
        ]
        : [];
}
