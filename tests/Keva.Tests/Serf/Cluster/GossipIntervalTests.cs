using Keva.Serf;

namespace Keva.Tests.Serf.Cluster;

/// <summary>A node wakes up to gossip only at multiples of its interval, and only if it has something to send.</summary>
public sealed class GossipIntervalTests
{
    private static readonly TimeSpan Beat = TimeSpan.FromMilliseconds(200);

    [Fact]
    public void A_node_without_broadcasts_schedules_no_gossip_tick()
    {
        var cluster = Quiet();

        Assert.InRange(cluster.Nodes[0].Serf.NextDue!.Value - cluster.Now, 2 * Beat, TimeSpan.FromHours(1));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(70)]
    [InlineData(199)]
    [InlineData(201)]
    public void A_broadcast_after_an_idle_period_waits_for_the_next_gossip_tick(int millisecondsAfterBeat)
    {
        var cluster = Quiet();
        var node = cluster.Nodes[0];
        cluster.RunFor((Beat * Math.Ceiling(cluster.Now / Beat)) - cluster.Now + TimeSpan.FromMilliseconds(millisecondsAfterBeat));

        node.Do(serf => serf.SendEvent(cluster.Now, "deploy", []));

        Assert.Equal(Beat * (Math.Floor(cluster.Now / Beat) + 1), node.Serf.NextDue);
    }

    [Fact]
    public void Gossip_ticks_continue_until_the_broadcast_queue_is_empty()
    {
        var cluster = Quiet();
        var (node, other) = (cluster.Nodes[0], cluster.Nodes[1]);
        node.Do(serf => serf.SendEvent(cluster.Now, "deploy", []));
        cluster.RunFor(Beat + cluster.MaxLatency);
        Assert.Single(other.ReportsOf<UserEventReceived>());
        Assert.InRange(node.Serf.NextDue!.Value - cluster.Now, TimeSpan.Zero, Beat);

        cluster.RunFor(20 * Beat);
        Assert.InRange(node.Serf.NextDue!.Value - cluster.Now, 2 * Beat, TimeSpan.FromHours(1));
    }

    // Both nodes started at time zero, and have finished announcing themselves.
    private static GossipCluster Quiet()
    {
        var cluster = new GossipCluster(seed: 1);
        for (var i = 0; i < 2; i++)
        {
            cluster.Start($"n{i}", options => options with
            {
                ReapInterval = TimeSpan.FromHours(1),
                ReconnectInterval = TimeSpan.FromHours(1),
                Timing = options.Timing with
                {
                    GossipInterval = Beat,
                    ProbeInterval = TimeSpan.FromHours(1),
                    PushPullInterval = TimeSpan.FromHours(1),
                },
            });
        }

        cluster.Nodes[1].Join(cluster.Nodes[0]);
        cluster.RunFor(TimeSpan.FromMinutes(1));
        return cluster;
    }
}
