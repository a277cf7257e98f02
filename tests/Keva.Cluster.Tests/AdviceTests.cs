using System.Diagnostics;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests;

/// <summary>
/// Five kinds of fault, each on three nodes and on five. All sources must soon give the same, correct advice. The test then follows that
/// advice, and the cluster must keep serving.
/// </summary>
[Trait(Tier.Name, Tier.Timed)]
public sealed class AdviceTests(AdviceTests.Clusters clusters, ITestOutputHelper output) : IClassFixture<AdviceTests.Clusters>
{
    private const int Writes = 30;

    private static readonly TimeSpan AdviceIsTrue = TimeLimit.OfSeconds(20);
    private static readonly TimeSpan LongestGap = TimeLimit.OfSeconds(5);

    [Fact]
    public Task Advice_is_true_while_a_process_hangs() => FollowAsync(new Trouble(
        Begin: static troubled => troubled.Victim.Pause(),
        End: static troubled => troubled.Victim.KillAsync(),
        ToDo: "start host1 again with its directory, and kill a process that hangs first")
    {
        IsHeard = false,
        Answers = false,
    });

    [FactIfMayMount(canStall: true)]
    public Task Advice_is_true_while_a_disk_is_full() => FollowAsync(new Trouble(
        Begin: static troubled => troubled.Disk.Fill(),
        End: static troubled => Task.Run(troubled.Disk.MakeSpace),
        ToDo: "free space on the disk of host1")
    {
        Warning = "disk_full",
    });

    [FactIfMayMount(canStall: true)]
    public Task Advice_is_true_while_a_disk_stalls() => FollowAsync(new Trouble(
        Begin: static troubled => troubled.Disk.Stall(),
        End: static troubled => Task.Run(troubled.Disk.GoOn),
        ToDo: "look at the disk of host1: it does not finish its writes")
    {
        Warning = "slow_disk",
    });

    [Fact]
    public Task Advice_is_true_while_a_node_is_cut_off() => FollowAsync(new Trouble(
        Begin: static troubled => troubled.Cluster.Network.Isolate(troubled.Victim),
        End: static troubled => Task.Run(troubled.Cluster.Network.Heal),
        ToDo: "start host1 again with its directory, and kill a process that hangs first; "
            + "if it answers on its own machine, look at the network instead")
    {
        IsHeard = false,
        StatusToDo = "host1 runs, but the leader gets no answer: look at the network between the nodes",
        Warning = "no_leader",
    });

    [FactIfProgram(ProcessClock.Program)]
    public Task Advice_is_true_while_a_clock_is_off() => FollowAsync(new Trouble(
        Begin: static troubled => troubled.Clock.Set(TimeSpan.FromHours(-1)),
        End: static troubled => Task.Run(() => troubled.Clock.Set(TimeSpan.Zero)),
        ToDo: "safe: stopping any ")
    {
        IsHarmless = true,
        Warning = "clock_off",
    });

    private Task FollowAsync(Trouble trouble) => Task.WhenAll(clusters.All.Select(troubled => FollowAsync(troubled, trouble)));

    private async Task FollowAsync(TroubledCluster troubled, Trouble trouble)
    {
        var (cluster, victim) = (troubled.Cluster, troubled.Victim);
        var spare = (cluster.Nodes.Length - 1) / 2;
        await Eventually.BecomesTrueAsync(async () => (await victim.AdviceAsync()).Survives == spare, "all is well");

        // The fault hits a follower in the three-node cluster, and the leader in the five-node cluster.
        await cluster.LetLeadAsync(cluster.Nodes.Length == 3 ? cluster.Nodes[1] : victim);
        await using var load = new WriteLoad("advice", cluster.AllBut(victim), writers: 2);
        trouble.Begin(troubled);
        var began = Stopwatch.GetTimestamp();
        var advice = await Eventually.ResultOfAsync(
            () => TrueAdviceAsync(troubled, trouble), "all advice is true", AdviceIsTrue, Eventually.BetweenPrograms);
        output.WriteLine($"{cluster.Nodes.Length} nodes, true after {Stopwatch.GetElapsedTime(began).TotalSeconds:f1} s: {advice}");

        // Among the nodes that may be stopped, prefer the leader: it is the worst case.
        var leader = (await cluster.Nodes[^1].Client.ClusterAsync()).Leader;
        var stopped = advice.MayStop.Select(name => cluster[name])
            .OrderByDescending(node => node.Name == leader)
            .ThenBy(node => node == victim)
            .Take(Math.Max(1, advice.Survives))
            .ToArray();
        var moment = Stopwatch.GetTimestamp();
        Array.ForEach(stopped, static node => node.Process.Send(UnixSignal.Terminate));
        await load.WaitForMoreAsync(Writes);
        await trouble.End(troubled);
        await Task.WhenAll(stopped.Select(static node => node.Process.WaitForEndAsync()));
        foreach (var node in cluster.Nodes.Where(static node => !node.IsRunning))
        {
            node.Start();
        }

        await cluster.WaitUntilReadyAsync();
        await load.WaitForMoreAsync(Writes);
        Assert.InRange(load.LongestGapSince(moment), TimeSpan.Zero, LongestGap);
    }

    /// <summary>Returns the advice if all sources give the correct one. Otherwise throws an exception that names the mismatch.</summary>
    private static async Task<ToldAdvice?> TrueAdviceAsync(TroubledCluster troubled, Trouble trouble)
    {
        var (cluster, victim) = (troubled.Cluster, troubled.Victim);
        var others = cluster.AllBut(victim);
        var survives = ((cluster.Nodes.Length - 1) / 2) - (trouble.IsHarmless ? 0 : 1);
        var mayStop = survives == 0 ? [victim.Name] : cluster.Nodes.Select(node => node.Name).ToArray();
        ToldAdvice? first = null;
        foreach (var node in trouble.IsHeard ? cluster.Nodes : others)
        {
            var told = await node.AdviceAsync();
            Expect(node, told, trouble.ToDo);
            Say(first is null || told.ToString() == first.ToString(), $"{node.Name} says '{told}', and {cluster.Nodes[^1].Name} '{first}'");
            Say(
                (node == victim && !trouble.IsHarmless) != await node.Client.IsReadyAsync(),
                $"{node.Name} says the wrong thing about whether it is ready");
            first ??= told;
        }

        if (trouble.Warning is { } warning)
        {
            Say((await victim.WarningsAsync()).ContainsKey(warning), $"{victim.Name} does not warn of {warning}");
        }

        if (trouble is { IsHeard: false, Answers: true })
        {
            var told = ToldAdvice.Of(await victim.HealthAsync());
            Say(told is { Survives: 0, MayStop: [] }, $"{victim.Name} hears nobody, and says '{told}'");
        }

        // The status command asks all nodes, so it can start at any node that answers.
        var asked = trouble.Answers ? victim : others[0];
        var (status, mayGoOn) = await asked.StatusAdviceAsync();
        Expect(asked, status, trouble.StatusToDo ?? trouble.ToDo);
        Say(mayGoOn == trouble.IsHarmless, "a script is told the wrong thing");
        return first;

        void Expect(NodeUnderTest node, ToldAdvice told, string toDo) => Say(
            told.Survives == survives
                && told.MayStop.Order(StringComparer.Ordinal).SequenceEqual(mayStop)
                && told.ToDo[0].StartsWith(toDo, StringComparison.Ordinal),
            $"{node.Name} says '{told}'");
    }

    private static void Say(bool isTrue, string what)
    {
        if (!isTrue)
        {
            throw new ContradictionException(what);
        }
    }

    /// <summary>What goes wrong for one node, and how an operator is told to end it.</summary>
    /// <param name="Begin">Causes the trouble.</param>
    /// <param name="End">Does what <paramref name="ToDo"/> says.</param>
    /// <param name="ToDo">How the advice begins.</param>
    private sealed record Trouble(Action<TroubledCluster> Begin, Func<TroubledCluster, Task> End, string ToDo)
    {
        /// <summary>How the advice of <c>keva cluster status</c> begins, if the command finds out more than a node.</summary>
        public string? StatusToDo { get; init; }

        /// <summary>The warning of the affected node; null if it has none.</summary>
        public string? Warning { get; init; }

        /// <summary>Whether the node goes on voting.</summary>
        public bool IsHarmless { get; init; }

        /// <summary>Whether the leader and the node hear each other.</summary>
        public bool IsHeard { get; init; } = true;

        /// <summary>Whether the node answers its users.</summary>
        public bool Answers { get; init; } = true;
    }

    /// <summary>The clusters that all these tests share.</summary>
    public sealed class Clusters(IMessageSink sink) : IAsyncLifetime
    {
        internal TroubledCluster[] All { get; private set; } = [];

        public async Task InitializeAsync() =>
            All = await Task.WhenAll(new[] { 3, 5 }.Select(size => TroubledCluster.StartAsync(new SinkOutput(sink), size)));

        public async Task DisposeAsync()
        {
            foreach (var troubled in All)
            {
                await troubled.DisposeAsync();
            }
        }
    }
}
