using Keva.Node.Membership.Stops;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Operations;

/// <summary>The nodes of a run, and the single steps that a supervisor can take with them.</summary>
internal sealed class Fleet
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(5);

    // If a step takes this long, the operator reads the status.
    private static readonly TimeSpan OperatorDelay = TimeSpan.FromSeconds(30);

    private readonly SimulatedCluster cluster;
    private readonly SeededRandom random;

    /// <param name="revive">Starts a node that the supervisor has taken away.</param>
    public Fleet(SimulatedCluster cluster, Action<SupervisedNode> revive, SeededRandom random)
    {
        this.cluster = cluster;
        this.random = random;
        All = [.. cluster.Machines.Select(machine => new SupervisedNode(cluster, machine))];
        Faults = new FleetFaults(cluster, this, random.Fork());
        Majorities = new MajorityRule(cluster, Faults);
        WantedPods = new WantedPodsRule(cluster);
        KeptVotes = new KeptVotesRule(cluster, this);
        Operator = new FleetOperator(cluster, this, revive, random.Fork());
        cluster.SeedList = () => Wanted.Select(node => node.Machine);
    }

    public SupervisedNode[] All { get; }

    public SupervisedNode[] Wanted => Array.FindAll(All, node => node.IsWanted);

    public SupervisedNode[] Unused => Array.FindAll(All, node => !node.IsWanted && node.Machine.Incarnations == 0);

    public FleetFaults Faults { get; }

    public MajorityRule Majorities { get; }

    public WantedPodsRule WantedPods { get; }

    public KeptVotesRule KeptVotes { get; }

    public FleetOperator Operator { get; }

    public void Start(int nodes)
    {
        foreach (var node in All)
        {
            node.Machine.RepairDisk();
            node.Permitted += permit => OnPermitted(node, hasPermit: permit.Outcome == StopOutcome.Permit);
        }

        Array.ForEach(All[..nodes], node => node.IsWanted = true);
        cluster.World.Execute(Tick);
    }

    public SupervisedNode AddNode()
    {
        var node = Unused[0];
        node.IsWanted = true;
        return node;
    }

    /// <summary>Sends SIGTERM without asking for a permit.</summary>
    public void Signal(SupervisedNode node) => cluster.World.Execute(() =>
    {
        Watch(node, StopBasis.Signal);
        cluster.Stop(node.Machine);
    });

    /// <summary>Sends SIGKILL, after status has said that the node may stop.</summary>
    public void Kill(SupervisedNode node) => cluster.World.Execute(() =>
    {
        Watch(node, StopBasis.Status);
        cluster.Crash(node.Machine);
    });

    /// <summary>Asks for the nodes' permits at the same moment, and waits until all these nodes have restarted.</summary>
    public void Restart(SupervisedNode[] nodes, StopKind kind)
    {
        Array.ForEach(nodes, node => node.Terminate(kind));
        WaitUntil($"{NamesOf(nodes)} restart", () => nodes.All(node => node.IsAvailable));
    }

    /// <summary>Stops all nodes at the same moment, and starts them again once all have ended.</summary>
    public void ShutDown(Action<SupervisedNode> stop)
    {
        var nodes = Wanted;
        Majorities.IsShutdown = true;
        Array.ForEach(nodes, node => node.IsWanted = false);
        Array.ForEach(nodes, stop);
        var hasEnded = cluster.World.RunUntil(() => !cluster.Running.Any(), TimeSpan.FromMinutes(1));
        Require(hasEnded, "a shutdown ends within a minute", $"{string.Join(", ", cluster.Running)} still run");
        Majorities.IsShutdown = false;
        Array.ForEach(nodes, node => node.IsWanted = true);
    }

    public void WaitUntilAvailable() => WaitUntil(
        "exactly the wanted nodes are ready", () => All.All(node => node.IsWanted ? node.IsAvailable : !node.Machine.IsRunning));

    /// <summary>Polls as a supervisor does. During a long wait, the operator follows the advice of the nodes.</summary>
    public void WaitUntil(string what, Func<bool> condition)
    {
        var began = cluster.World.Now;
        var helpedAt = began;
        while (!condition())
        {
            if (cluster.World.Now - began > MaxWait)
            {
                Require(false, "planned steps end", $"not within {MaxWait.TotalSeconds} s: {what}; {Operator.Describe()}");
            }

            if (cluster.World.Now - helpedAt >= OperatorDelay)
            {
                Operator.FollowAdvice();
                helpedAt = cluster.World.Now;
            }

            cluster.World.AdvanceBy(random.Spread(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(200)));
        }
    }

    public SupervisedNode[] Shuffle(IEnumerable<SupervisedNode> nodes) => [.. nodes.OrderBy(_ => random.Fraction())];

    public static string NamesOf(IEnumerable<SupervisedNode> nodes) => string.Join(", ", nodes);

    private void OnPermitted(SupervisedNode node, bool hasPermit)
    {
        if (hasPermit && !node.IsWanted && cluster.Plan.Operations!.IsStatefulSet)
        {
            cluster.Guard(() => Majorities.CheckSurplusPod(node.Machine));
        }

        Watch(node, hasPermit ? StopBasis.Status : StopBasis.Exception);
    }

    private void Watch(SupervisedNode node, StopBasis basis)
    {
        if (node.Machine.Process is { } process)
        {
            Majorities.OnStopBegun(process, basis);
            var downtime = random.Spread(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(8));
            cluster.WhenEnded(process, () => node.HeldUntil = cluster.World.Now + downtime);
        }
    }

    private void Tick()
    {
        Array.ForEach(All, node => node.Tick());

        // After a loss, nodes of the lost cluster run beside its successor for a while.
        var clusters = cluster.Running.Where(process => cluster.ChecksRules || process.IsReady)
            .Select(process => process.Machine.Identity.Current).Where(identity => identity.IsFormed)
            .Select(identity => identity.Cluster).Distinct().Count();
        cluster.Guard(() => Require(clusters <= 1, "only one cluster serves", $"the running nodes belong to {clusters} clusters"));
        if (cluster.Plan.Operations!.IsStatefulSet)
        {
            cluster.Guard(() => WantedPods.Check(Wanted));
        }

        cluster.After(random.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(400)), Tick);
    }
}
