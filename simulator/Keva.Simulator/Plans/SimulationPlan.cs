using System.Text;
using Keva.Node.Gossip;
using Keva.Node.Hosting.Settings;
using Keva.Node.Membership.Clustering;
using Keva.Node.Memory;
using Keva.Simulator.Caches;
using Keva.Simulator.Workload;
using Keva.Simulator.World;

namespace Keva.Simulator.Plans;

/// <summary>
/// The plan for one seed: the cluster, its load and its faults. Every seed has a different mix of faults ("swarm testing", Groce et al.
/// 2012). If a fault happened in every run, it would hide the bugs that appear only without it.
/// </summary>
internal sealed record SimulationPlan
{
    public required int Nodes { get; init; }

    /// <summary>How long clients work and faults happen before the cluster is healed.</summary>
    public required TimeSpan Duration { get; init; }

    public required NetworkPlan Network { get; init; }

    public required DiskPlan Disk { get; init; }

    public required FaultPlan Faults { get; init; }

    public required WorkloadPlan Workload { get; init; }

    public required MembershipPlan Membership { get; init; }

    /// <summary>The settings of all nodes. The name and the addresses in them are replaced for each node.</summary>
    public required NodeSettings Settings { get; init; }

    /// <summary>How much larger the chunks of each node's snapshots are than those of the node before it.</summary>
    public required int ChunkBytesStep { get; init; }

    public required ActorsPlan Actors { get; init; }

    /// <summary>Whether the cluster gets three spaces: key prefixes with a Raft group of their own.</summary>
    public required bool HasSpace { get; init; }

    /// <summary>Null if no live keys move between Raft groups.</summary>
    public MovePlan? Moves { get; private init; }

    /// <summary>Null if the run does not test the operators' procedures.</summary>
    public LossPlan? Loss { get; private init; }

    /// <summary>Null if the run does not test a cache on several groups.</summary>
    public CachePlan? Cache { get; private init; }

    /// <summary>Null if the run does not concentrate on leaders that half work.</summary>
    public StallPlan? Stalls { get; private init; }

    /// <summary>Null if no machine returns with an old copy of its disk.</summary>
    public RollbackPlan? Rollback { get; private init; }

    /// <summary>Null if the run does not concentrate on founders that restart without their directories.</summary>
    public FounderPlan? Founders { get; private init; }

    /// <summary>Null if the run does not use etcd's transactions and leases.</summary>
    public RangePlan? Ranges { get; private init; }

    /// <summary>Null if the run does not concentrate on the one order of revisions.</summary>
    public OrderPlan? Order { get; private init; }

    /// <summary>Null if the run does not concentrate on transactions over several groups.</summary>
    public TransactionPlan? Transactions { get; private init; }

    /// <summary>Null if no node writes scheduled backups.</summary>
    public BackupPlan? Backups { get; private init; }

    /// <summary>Null if no supervisor changes the cluster.</summary>
    public OperationsPlan? Operations { get; private init; }

    /// <summary>Null if the cluster forms at the beginning of the run.</summary>
    public AgePlan? Age { get; init; }

    /// <summary>Whether the nodes' counters of revisions jump and stand still.</summary>
    public bool HasErraticCounters { get; private init; }

    public CapacityPlan Capacity { get; private init; } = new(MemoryBudgets.Unlimited, 0);

    /// <summary>How much longer the first node waits for a leader than the others.</summary>
    public required TimeSpan FirstNodeDelay { get; init; }

    public TimeSpan MaxElectionTimeout => Settings.Raft.ElectionTimeout + FirstNodeDelay;

    /// <summary>Whether a script gives all steps. The run then has no random faults, and its settings apply as they are.</summary>
    public bool IsScripted { get; private init; }

    /// <summary>For a story: one letter for the zone of each machine; empty for no zones.</summary>
    public string Zones { get; init; } = "";

    public static SimulationPlan OfSeed(int seed, SeededRandom random)
    {
        var plan = Draw(random, new SeededRandom(~seed)) with { Age = AgePlan.Of(seed) };
        plan = MovePlan.OwnsSeed(seed) ? plan.With(MovePlan.Draw(new SeededRandom(seed ^ 0x30fe))) : plan;
        plan = LossPlan.OwnsSeed(seed) ? plan.With(LossPlan.Draw(new SeededRandom(seed ^ 0x1055))) : plan;
        plan = StallPlan.OwnsSeed(seed) ? plan.With(StallPlan.Draw(seed)) : plan;
        plan = RollbackPlan.OwnsSeed(seed) ? plan.With(RollbackPlan.Of(seed)) : plan;
        plan = FounderPlan.OwnsSeed(seed) ? plan.With(FounderPlan.Draw(new SeededRandom(seed ^ 0xf0d))) : plan;
        plan = CachePlan.OwnsSeed(seed) ? plan.With(CachePlan.Draw(new SeededRandom(seed ^ 0xcac4e))) : plan;
        plan = RangePlan.OwnsSeed(seed) ? plan.With(RangePlan.Draw(new SeededRandom(seed ^ 0xe7cd))) : plan;
        plan = OrderPlan.OwnsSeed(seed)
            ? plan.With(OrderPlan.Draw(new SeededRandom(seed ^ 0x0de4)))
            : plan.WithOrderDetails(new SeededRandom(seed ^ 0x0de4));
        plan = BackupPlan.OwnsSeed(seed) ? plan.With(BackupPlan.Draw(new SeededRandom(seed ^ 0xbac))) : plan;
        return TransactionPlan.OwnsSeed(seed) ? plan.With(TransactionPlan.Draw(new SeededRandom(seed ^ 0x2bc))) : plan;
    }

    /// <summary>The plan that a seed stands for with <c>--operations</c>.</summary>
    public static SimulationPlan OfOperations(int seed)
    {
        var random = new SeededRandom(seed ^ 0x0b5);
        var plan = Draw(random.Fork(), random.Fork()).WithHealthy(OperationsPlan.Machines, int.MaxValue);
        return plan with
        {
            Operations = OperationsPlan.Draw(random),
            Age = AgePlan.Of(seed),
            Membership = plan.Membership with { Founders = 0 },
            Network = NetworkPlan.Lan with { MaximumDelay = TimeSpan.FromMilliseconds(random.Pick([1, 5, 20])) },
        };
    }

    /// <summary>Healthy machines on a quiet network. The seed then varies only delays, ids and the order in which actors run.</summary>
    public static SimulationPlan OfScript(int founders, int joiners, NodeSettings settings)
    {
        var plan = Draw(new SeededRandom(0), new SeededRandom(0)).WithHealthy(founders + joiners, int.MaxValue);
        return plan with
        {
            IsScripted = true,
            Settings = settings,
            Membership = plan.Membership with { Founders = founders },
            Network = NetworkPlan.Lan,
            ChunkBytesStep = 0,
        };
    }

    /// <summary>Whether all values of this key are unique numbers, so that the rules can check the key's history.</summary>
    public bool HasNumberedValue(ReadOnlyMemory<byte> key) => IsScripted
        ? ClientHistory.IsOf(key.Span)
        : this is { Cache: null, Ranges: null, Order: null, Stalls: null, Transactions: null, Backups: null, Operations: null };

    /// <param name="random">The random generator for the parts that the plan has always had.</param>
    /// <param name="laterRandom">A separate generator for later additions, so that known seeds still give the same runs.</param>
    private static SimulationPlan Draw(SeededRandom random, SeededRandom laterRandom)
    {
        var nodes = random.Pick([1, 2, 3, 3, 3, 3, 3, 4, 5, 5, 5, 6, 7]);
        var faults = FaultPlan.Draw(random, nodes);
        var settings = DrawSettings(random);
        if (random.Chance(0.2))
        {
            (faults, settings) = (faults.WithLongAbsences(), WithShortLogs(random, settings));
        }

        var timeout = laterRandom.Chance(0.7) ? TimeSpan.Zero : laterRandom.Between(TimeSpan.FromSeconds(0.5), TimeSpan.FromSeconds(4));
        var membership = MembershipPlan.Draw(random, nodes);
        var expected = laterRandom.Chance(0.5) ? nodes : laterRandom.Between((nodes / 2) + 1, nodes);
        settings = settings with
        {
            Membership = settings.Membership with
            {
                Voters = random.Chance(0.25) ? random.Between(1, 4) : settings.Membership.Voters,
                BootstrapExpect = membership.Founders == 0 ? expected : 0,
            },
        };

        // An application's node does not start if its election timeout is above a tenth of the time after which other nodes give it up. So
        // in such a cluster, no node waits longer for a leader than the others.
        var actors = laterRandom.Chance(0.7) ? ActorsPlan.None
            : timeout == TimeSpan.Zero && laterRandom.Chance(0.7) ? ActorsPlan.Application
            : ActorsPlan.Nodes;
        var historyBytes = laterRandom.Chance(0.5) ? 0 : laterRandom.Between(1_000, 100_000);
        settings = settings with { Store = settings.Store with { HistoryBytes = historyBytes } };
        var plan = new SimulationPlan
        {
            Actors = actors,
            Membership = membership,
            Nodes = nodes,
            Duration = random.Between(TimeSpan.FromSeconds(25), TimeSpan.FromSeconds(75)),
            Network = NetworkPlan.Draw(random),
            Disk = DiskPlan.Draw(random),
            Faults = faults,
            Workload = WorkloadPlan.Draw(random, leases: faults.KeepsLeasePromise).WithMore(laterRandom),
            Settings = actors == ActorsPlan.None
                ? settings
                : settings with { Clustering = new ClusteringSettings { DownAfter = TimeSpan.FromSeconds(5) } },
            ChunkBytesStep = random.Chance(0.5) ? 0 : random.Between(10, 500),
            FirstNodeDelay = timeout,
            HasSpace = laterRandom.Chance(0.5),
        };
        return plan with { Capacity = CapacityPlan.Draw(laterRandom, plan.Workload, settings) };
    }

    /// <summary>Returns the same plan with moving keys. They replace the spaces and most other clients, to keep the run short.</summary>
    public SimulationPlan With(MovePlan moves) => this with
    {
        Moves = moves,
        HasSpace = false,
        Settings = Settings with
        {
            Raft = Settings.Raft with { MaxAppendBytes = Math.Min(Settings.Raft.MaxAppendBytes, moves.MaxAppendBytes) },
        },
        Workload = Workload with
        {
            Clients = 1,
            HasResidentReaders = false,
            Keys = Math.Min(Workload.Keys, 3),
            MaximumValueBytes = Math.Min(Workload.MaximumValueBytes, 200),
            MaxThinkTime = TimeSpan.FromMilliseconds(500),
            BulkClients = 0,
        },
    };

    public SimulationPlan With(LossPlan loss) => WithHealthy(loss.Nodes, loss.MaxAppendBytes) with { Loss = loss };

    public SimulationPlan With(StallPlan stalls) => WithHealthy(stalls.Nodes, int.MaxValue) with { Stalls = stalls };

    public SimulationPlan With(RollbackPlan rollback)
    {
        var plan = WithHealthy(nodes: 3, int.MaxValue) with { Rollback = rollback };
        var rare = plan.Settings.Journal with { CheckpointInterval = TimeSpan.FromMinutes(5), CheckpointMaxLogBytes = 16 * 1024 * 1024 };
        return rollback.HasRareCheckpoints ? plan with { Settings = plan.Settings with { Journal = rare } } : plan;
    }

    /// <summary>A founder can rejoin only if a member's greeting arrives, so the network loses nothing.</summary>
    public SimulationPlan With(FounderPlan founders)
    {
        var plan = WithHealthy(founders.Founders + founders.Joiners, int.MaxValue);
        var expected = founders.HasSeedList ? founders.Founders : 0;
        return plan with
        {
            Founders = founders,
            Network = NetworkPlan.Lan,
            Membership = plan.Membership with { Founders = founders.HasSeedList ? 0 : founders.Founders },
            Settings = plan.Settings with { Membership = plan.Settings.Membership with { BootstrapExpect = expected } },
        };
    }

    public SimulationPlan With(RangePlan ranges) => WithHealthy(ranges.Nodes, int.MaxValue) with { Ranges = ranges };

    /// <summary>Without <c>Keva-After</c>, the order of different keys needs delays that vary less than a write takes.</summary>
    public SimulationPlan With(OrderPlan order) => WithHealthy(order.Nodes, maxAppendBytes: 300) with
    {
        Order = order,
        HasErraticCounters = order.HasErraticCounters,
        Network = NetworkPlan.Lan,
    };

    public SimulationPlan With(TransactionPlan transactions) => WithHealthy(transactions.Nodes, maxAppendBytes: 1000) with
    {
        Transactions = transactions,
        HasErraticCounters = transactions.HasErraticCounters,
    };

    public SimulationPlan With(BackupPlan backups)
    {
        var plan = WithHealthy(backups.Nodes, int.MaxValue);
        return plan with
        {
            Backups = backups,
            HasErraticCounters = backups.HasErraticCounters,
            Settings = plan.Settings with { Store = plan.Settings.Store with { EmptyGroupLifetime = Settings.Store.EmptyGroupLifetime } },
            Capacity = new CapacityPlan(MemoryBudgets.Unlimited with { ChangeFeedBytes = backups.FeedBytes }, LimitStep: 0),
        };
    }

    public SimulationPlan WithOrderDetails(SeededRandom random)
    {
        var lifetime = TimeSpan.FromSeconds(random.Pick([0, 3, 12]));
        var history = random.Pick([2_000, 20_000, 1_000_000]);
        return this with
        {
            HasErraticCounters = random.Chance(0.3),
            Settings = Settings with { Store = Settings.Store with { EmptyGroupLifetime = lifetime } },
            Capacity = Capacity with { Budgets = Capacity.Budgets with { OrderedHistoryBytes = history } },
        };
    }

    public SimulationPlan With(CachePlan cache) => WithHealthy(cache.Nodes, int.MaxValue) with
    {
        Cache = cache,
        Capacity = new CapacityPlan(
            MemoryBudgets.Unlimited with
            {
                MaxDataBytes = CachePlan.MaxBytes,
                EvictPrefixes = [.. new[] { CacheRun.Cache, CacheRun.Logins, SharingRun.Thumbnails }.Select(Encoding.UTF8.GetBytes)],
                Quotas = SharingRun.Quotas,
            },
            LimitStep: 0),
    };

    /// <summary>Returns a plan with healthy machines and the usual limits, so that only the staged events explain a lost key.</summary>
    private SimulationPlan WithHealthy(int nodes, int maxAppendBytes) => this with
    {
        Nodes = nodes,
        Membership = Membership with { Founders = nodes },
        Actors = ActorsPlan.None,
        HasSpace = false,
        FirstNodeDelay = TimeSpan.Zero,
        Capacity = new CapacityPlan(MemoryBudgets.Unlimited, 0),
        Disk = Disk with { MaximumSync = TimeSpan.FromMilliseconds(3), MaximumCheckpointStep = TimeSpan.FromMilliseconds(10) },
        Settings = DefaultSettings.Value with
        {
            Raft = DefaultSettings.Value.Raft with
            {
                MaxAppendBytes = Math.Min(Settings.Raft.MaxAppendBytes, maxAppendBytes),
                RetainedLogEntries = Settings.Raft.RetainedLogEntries,
                RetainedLogBytes = Settings.Raft.RetainedLogBytes,
            },
            Journal = Settings.Journal,
            Gossip = Settings.Gossip,
        },
    };

    // With short logs, a node that was away needs a snapshot.
    private static NodeSettings WithShortLogs(SeededRandom random, NodeSettings settings) => settings with
    {
        Raft = settings.Raft with { RetainedLogEntries = random.Between(0, 5), RetainedLogBytes = 0 },
        Journal =
            settings.Journal with { CheckpointInterval = random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(500)) },
    };

    // Uses small limits, so that windows fill, logs are trimmed, and snapshots have many chunks.
    private static NodeSettings DrawSettings(SeededRandom random)
    {
        var settings = DefaultSettings.Value;
        var requestTimeout = random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5));
        return settings with
        {
            Raft = settings.Raft with
            {
                HeartbeatInterval = TimeSpan.FromMilliseconds(25 * random.Between(2, 6)),
                MaxAppendBytes = random.Chance(0.5) ? random.Between(100, 2000) : 256 * 1024,
                MaxInflightAppends = random.Chance(0.5) ? random.Between(1, 4) : 64,
                MaxInflightBytes = random.Chance(0.5) ? random.Between(200, 10_000) : 4 * 1024 * 1024,
                MaxUncommittedBytes = random.Chance(0.3) ? random.Between(500, 20_000) : 64 * 1024 * 1024,
                MaxUnappliedBytes = random.Chance(0.3) ? random.Between(200, 5_000) : 16 * 1024 * 1024,
                SnapshotChunkBytes = random.Between(100, 4_000),
                SnapshotRetryInterval = random.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(1)),
                SnapshotTransferTimeout = random.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(10)),
                RetainedLogEntries = random.Chance(0.7) ? random.Between(0, 40) : 20_000,
                RetainedLogBytes = random.Chance(0.5) ? random.Between(0, 4_000) : 16 * 1024 * 1024,
            },
            Journal = settings.Journal with
            {
                CheckpointInterval = random.Spread(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(8)),
                CheckpointMaxLogBytes = random.Chance(0.5) ? random.Between(200, 20_000) : 16 * 1024 * 1024,
            },
            Http = settings.Http with
            {
                RequestTimeout = requestTimeout,
                LeaderWait = requestTimeout * random.Between(0.3, 1),
                MaxQueuedBytes = random.Chance(0.2) ? random.Between(1_000, 20_000) : settings.Http.MaxQueuedBytes,
            },
            Transport = settings.Transport with
            {
                ConnectTimeout = random.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(3)),
                DeadPeerTimeout = random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(6)),
            },
            Gossip = DrawGossip(random, settings.Gossip),
        };
    }

    // Gossip is slower than by default, because in quiet times its probes would be most of the simulation's work.
    private static GossipSettings DrawGossip(SeededRandom random, GossipSettings settings)
    {
        var probeInterval = random.Between(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(2));
        return settings with
        {
            ProbeInterval = probeInterval,
            ProbeTimeout = probeInterval * random.Between(0.2, 0.6),
            SuspicionMultiplier = random.Between(1, 5),
            GossipInterval = random.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromMilliseconds(500)),
            GossipNodes = random.Between(1, 4),
            PushPullInterval = random.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(30)),
            ReconnectInterval = random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10)),
            DeadNodeReclaimTime = random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10)),
            Compression = random.Chance(0.2),
        };
    }
}
