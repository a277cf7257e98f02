using Keva.Client.Requests;
using Keva.Raft;
using Keva.Simulator.Ages;
using Keva.Simulator.Plans;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

public sealed class OldAgeStories
{
    [Theory]
    [InlineData(1L << 31)]
    [InlineData(1L << 32)]
    public void A_cluster_serves_while_its_clocks_and_counters_pass_a_limit(long limit) => Story.RunPlan(JustBelow(limit), cluster =>
    {
        var first = cluster.Leader;
        var early = first.Set("early", "1");
        Assert.All(NumbersOf(first), number => Assert.InRange(number, limit - 200, limit - 1));

        var clients = cluster.StartClients();
        cluster.CrashAndDetect(first);
        first.Start();
        while (cluster.Leader.View.Term.Value < limit)
        {
            var leader = cluster.Leader;
            leader.Stop();
            leader.Start();
            cluster.WaitUntilReady();
        }

        cluster.Wait(TimeSpan.FromSeconds(5));
        clients.AssertConsistent();

        Assert.All(cluster.Nodes, node => Assert.Equal(early, node.TryGet("early").ModRevision));
        Assert.All(cluster.Nodes.SelectMany(NumbersOf), number => Assert.InRange(number, limit, long.MaxValue));
        Assert.InRange(cluster.Simulated.Rules.Store.HighestWriteNumber, (ulong)limit, ulong.MaxValue);
    });

    [Fact]
    public void The_simulator_finds_every_counter_of_a_node_that_it_wants_to_raise() => Story.RunPlan(JustBelow(1L << 32), cluster =>
        Assert.Equal([typeof(IdempotencyKeySource)], OldCounters.Owners.Except(cluster.Simulated.Age!.RaisedCounters)));

    /// <summary>The term, the index, the revision, the journal's row, the wall clock in seconds, and the uptime in ticks.</summary>
    private static long[] NumbersOf(ScriptedNode node) =>
    [
        node.View.Term.Value,
        node.Process.Core.Log.LastIndex.Value,
        node.Process.State!.Revision,
        node.Machine.Journal.Rows[^1].Row.Number,
        node.Process.Host.TimeProvider.GetUtcNow().ToUnixTimeSeconds(),
        UptimeInTicks(node),
    ];

    private static long UptimeInTicks(ScriptedNode node) =>
        node.Process.Host.TimeProvider.GetElapsedTime(0).Ticks / DefaultSettings.Value.Raft.TickInterval.Ticks;

    private static SimulationPlan JustBelow(long limit)
    {
        var uptimeLimit = TimeSpan.FromTicks(limit * DefaultSettings.Value.Raft.TickInterval.Ticks);
        var age = new AgePlan
        {
            WallClock = DateTimeOffset.FromUnixTimeSeconds(limit - 5),
            Uptime = uptimeLimit - TimeSpan.FromSeconds(5),
            UptimeLimit = uptimeLimit,
            LastEntry = new EntryId(new LogIndex(limit - 50), new Term(limit - 5)),
            Revision = limit - 50,
            JournalRow = limit - 50,
            Counter = limit - 10,
        };
        return SimulationPlan.OfScript(founders: 3, joiners: 0, DefaultSettings.Value) with { Age = age };
    }
}
