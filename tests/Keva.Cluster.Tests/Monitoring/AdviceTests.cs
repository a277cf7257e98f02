using System.Diagnostics;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using Xunit.Sdk;

namespace Keva.Cluster.Tests.Monitoring;

/// <summary>
/// Five kinds of fault, each on three nodes and on five. All sources must soon give the same, correct advice. The test then follows that
/// advice, and the cluster must keep serving.
/// </summary>
[Trait(Tier.Name, Tier.Timed)]
public sealed class AdviceTests(AdviceTests.Clusters clusters, ITestOutputHelper output) : IClassFixture<AdviceTests.Clusters>
{
    private const int Writes = 30;

    private static readonly TimeSpan AdviceIsTrue = TimeLimit.OfSeconds(20);
    private static readonly TimeSpan MaxGap = TimeLimit.OfSeconds(5);

    [Fact]
    public Task Advice_is_true_while_a_process_hangs() => FollowAsync(new Fault(
        Begin: static faulty => faulty.Victim.Pause(),
        End: static faulty => faulty.Victim.KillAsync(),
        Remedy: "start host1 again with its directory, and kill a process that hangs first")
    {
        IsHeard = false,
        Answers = false,
    });

    [FactIfMayMount(canStall: true)]
    public Task Advice_is_true_while_a_disk_is_full() => FollowAsync(new Fault(
        Begin: static faulty => faulty.Disk.Fill(),
        End: static faulty => Task.Run(faulty.Disk.MakeSpace),
        Remedy: "free space on the disk of host1")
    {
        Warning = "disk_full",
    });

    [FactIfMayMount(canStall: true)]
    public Task Advice_is_true_while_a_disk_stalls() => FollowAsync(new Fault(
        Begin: static faulty => faulty.Disk.Stall(),
        End: static faulty => Task.Run(faulty.Disk.Resume),
        Remedy: "look at the disk of host1: it does not finish its writes")
    {
        Warning = "slow_disk",
    });

    [Fact]
    public Task Advice_is_true_while_a_node_is_cut_off() => FollowAsync(new Fault(
        Begin: static faulty => faulty.Cluster.Network.Isolate(faulty.Victim),
        End: static faulty => Task.Run(faulty.Cluster.Network.Heal),
        Remedy: "start host1 again with its directory, and kill a process that hangs first; "
            + "if it answers on its own machine, look at the network instead")
    {
        IsHeard = false,
        StatusRemedy = "host1 runs, but the leader gets no answer: look at the network between the nodes",
        Warning = "no_leader",
    });

    [FactIfProgram(ProcessClock.Program)]
    public Task Advice_is_true_while_a_clock_is_off() => FollowAsync(new Fault(
        Begin: static faulty => faulty.Clock.Set(TimeSpan.FromHours(-1)),
        End: static faulty => Task.Run(() => faulty.Clock.Set(TimeSpan.Zero)),
        Remedy: "safe: stopping any ")
    {
        IsHarmless = true,
        Warning = "clock_off",
    });

    private Task FollowAsync(Fault fault) => Task.WhenAll(clusters.All.Select(faulty => FollowAsync(faulty, fault)));

    private async Task FollowAsync(FaultyCluster faulty, Fault fault)
    {
        var (cluster, victim) = (faulty.Cluster, faulty.Victim);
        var spare = (cluster.Nodes.Length - 1) / 2;
        await Eventually.BecomesTrueAsync(async () => (await victim.AdviceAsync()).Survives == spare, "all is well");

        // The fault hits a follower in the three-node cluster, and the leader in the five-node cluster.
        await cluster.MakeLeaderAsync(cluster.Nodes.Length == 3 ? cluster.Nodes[1] : victim);
        await using var load = new WriteLoad("advice", cluster.AllBut(victim), writers: 2);
        fault.Begin(faulty);
        var began = Stopwatch.GetTimestamp();
        var advice = await Eventually.ResultOfAsync(
            () => TrueAdviceAsync(faulty, fault), "all advice is true", AdviceIsTrue, Eventually.ProgramPollInterval);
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
        await fault.End(faulty);
        await Task.WhenAll(stopped.Select(static node => node.Process.WaitForEndAsync()));
        foreach (var node in cluster.Nodes.Where(static node => !node.IsRunning))
        {
            node.Start();
        }

        await cluster.WaitUntilReadyAsync();
        await load.WaitForMoreAsync(Writes);
        Assert.InRange(load.LongestGapSince(moment), TimeSpan.Zero, MaxGap);
    }

    /// <summary>Returns the advice if all sources give the correct one. Otherwise throws an exception that names the mismatch.</summary>
    private static async Task<ReportedAdvice?> TrueAdviceAsync(FaultyCluster faulty, Fault fault)
    {
        var (cluster, victim) = (faulty.Cluster, faulty.Victim);
        var others = cluster.AllBut(victim);
        var survives = ((cluster.Nodes.Length - 1) / 2) - (fault.IsHarmless ? 0 : 1);
        var mayStop = survives == 0 ? [victim.Name] : cluster.Nodes.Select(node => node.Name).ToArray();
        ReportedAdvice? first = null;
        foreach (var node in fault.IsHeard ? cluster.Nodes : others)
        {
            var reported = await node.AdviceAsync();
            Expect(node, reported, fault.Remedy);
            Require(
                first is null || reported.ToString() == first.ToString(),
                $"{node.Name} says '{reported}', and {cluster.Nodes[^1].Name} '{first}'");
            Require(
                (node == victim && !fault.IsHarmless) != await node.Client.IsReadyAsync(),
                $"{node.Name} says the wrong thing about whether it is ready");
            first ??= reported;
        }

        if (fault.Warning is { } warning)
        {
            Require((await victim.WarningsAsync()).ContainsKey(warning), $"{victim.Name} does not warn of {warning}");
        }

        if (fault is { IsHeard: false, Answers: true })
        {
            var reported = ReportedAdvice.Of(await victim.HealthAsync());
            Require(reported is { Survives: 0, MayStop: [] }, $"{victim.Name} hears nobody, and says '{reported}'");
        }

        // The status command asks all nodes, so it can start at any node that answers.
        var asked = fault.Answers ? victim : others[0];
        var (status, mayGoOn) = await asked.StatusAdviceAsync();
        Expect(asked, status, fault.StatusRemedy ?? fault.Remedy);
        Require(mayGoOn == fault.IsHarmless, "a script is told the wrong thing");
        return first;

        void Expect(NodeUnderTest node, ReportedAdvice reported, string remedy) => Require(
            reported.Survives == survives
                && reported.MayStop.Order(StringComparer.Ordinal).SequenceEqual(mayStop)
                && reported.Remedy[0].StartsWith(remedy, StringComparison.Ordinal),
            $"{node.Name} says '{reported}'");
    }

    private static void Require(bool isTrue, string what)
    {
        if (!isTrue)
        {
            throw new ContradictionException(what);
        }
    }

    /// <summary>What goes wrong for one node, and how an operator is told to end it.</summary>
    /// <param name="Begin">Causes the trouble.</param>
    /// <param name="End">Does what <paramref name="Remedy"/> says.</param>
    /// <param name="Remedy">How the advice begins.</param>
    private sealed record Fault(Action<FaultyCluster> Begin, Func<FaultyCluster, Task> End, string Remedy)
    {
        /// <summary>How the advice of <c>keva cluster status</c> begins, if the command finds out more than a node.</summary>
        public string? StatusRemedy { get; init; }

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
        internal FaultyCluster[] All { get; private set; } = [];

        public async ValueTask InitializeAsync() =>
            All = await Task.WhenAll(new[] { 3, 5 }.Select(size => FaultyCluster.StartAsync(new SinkOutput(sink), size)));

        public async ValueTask DisposeAsync()
        {
            foreach (var faulty in All)
            {
                await faulty.DisposeAsync();
            }
        }
    }
}
