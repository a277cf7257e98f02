using Keva.Node.Transport.Links;
using Keva.Raft;

namespace Keva.Tests.Node.Transport.Links;

public sealed class RoutePolicyTests
{
    private const int Second = 4;
    private const int Seeds = 200;

    private static readonly NodeId[] Relays = [new(3), new(4), new(5), new(6), new(7)];

    [Fact]
    public void A_healthy_link_is_never_probed()
    {
        var link = new Link();
        link.Run(600 * Second);
        Assert.Equal((0, 0), (link.Probes, link.Policy.Generation));
    }

    [Fact]
    public void A_cut_link_uses_the_only_working_relay_and_returns_after_it_heals()
    {
        foreach (var relay in Relays)
        {
            var link = new Link { Works = route => route == relay };
            link.Run(4 * Second);
            Assert.Equal(relay, link.Policy.Relay);
            link.Run(600 * Second);
            Assert.Equal(1, link.Policy.Generation);

            link.Works = _ => true;
            link.Run(7 * Second);
            Assert.True(link.Policy.Relay.IsNone);
        }
    }

    [Fact]
    public void A_failed_relay_is_replaced()
    {
        var link = new Link { Works = route => route == Relays[0] };
        link.Run(10 * Second);
        link.Works = route => route == Relays[1];
        link.Run(4 * Second);
        Assert.Equal(Relays[1], link.Policy.Relay);
    }

    [Fact]
    public void Forgotten_connections_are_replaced_without_a_relay()
    {
        var link = new Link { ForgottenGeneration = 0 };
        link.Run(3 * Second);
        Assert.Equal((1, false), (link.Policy.Generation, link.HasRelayed));
        Assert.Equal(1, link.Probes);
    }

    [Fact]
    public void A_dead_peer_costs_about_one_probe_each_second()
    {
        var link = new Link { Works = _ => false };
        link.Run(600 * Second);
        Assert.Equal(0, link.Policy.Generation);
        Assert.InRange(link.Probes, 500, 700);
    }

    [Fact]
    public void Probes_do_not_pile_up_at_a_slow_peer()
    {
        var link = new Link { IsPeerPaused = true };
        link.Run(60 * Second);
        Assert.Equal(Relays.Length + 1, link.Probes);
    }

    [Fact]
    public void A_peer_that_pauses_and_answers_in_any_order_causes_no_relay()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var link = new Link { Delay = () => random.Next(3), ForgottenGeneration = seed % 2 - 1 };
            for (var phase = 0; phase < 100; phase++)
            {
                link.IsPeerPaused = !link.IsPeerPaused;
                link.Run(random.Next(1, link.IsPeerPaused ? 8 * Second : Second));
            }

            Assert.False(link.HasRelayed, $"seed {seed}");
        }
    }

    [Fact]
    public void A_partition_that_heals_causes_no_relay()
    {
        for (var ticks = 1; ticks < 30 * Second; ticks++)
        {
            // The network heals between the direct probe and the others of one round, and TCP retransmits only much later.
            var link = new Link { Works = _ => false, ForgottenGeneration = 0 };
            link.Run(ticks);
            var isHealed = false;
            link.Works = route => isHealed |= !route.IsNone;
            link.Run(6 * Second);
            Assert.Equal((1, false), (link.Policy.Generation, link.HasRelayed));
        }
    }

    [Fact]
    public void A_flapping_link_settles_on_a_relay()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var link = new Link();
            for (var flap = 0; flap < 50; flap++)
            {
                link.Works = _ => true;
                link.Run(random.Next(Second, 15 * Second));
                link.Works = route => !route.IsNone;
                link.Run(random.Next(3 * Second, 6 * Second));
            }

            Assert.True(link.Policy is { Generation: <= 5, Relay.IsNone: false }, $"seed {seed}: {link.Policy.Generation} moves");
        }
    }

    private sealed class Link
    {
        private readonly List<(RouteProbe Probe, long Due, bool Works)> answers = [];
        private long peerTicks;
        private int stalledTicks;

        public Link() => Policy = new RoutePolicy(TimeSpan.FromSeconds(10), OnProbe);

        public RoutePolicy Policy { get; }

        public Func<NodeId, bool> Works { get; set; } = _ => true;

        public Func<int> Delay { get; init; } = () => 0;

        public int ForgottenGeneration { get; init; } = -1;

        public bool IsPeerPaused { get; set; }

        public int Probes { get; private set; }

        public bool HasRelayed { get; private set; }

        public void Run(int ticks)
        {
            for (var i = 0; i < ticks; i++)
            {
                var isMoving = !IsPeerPaused && Works(Policy.Relay) && Policy.Generation != ForgottenGeneration;
                stalledTicks = isMoving ? 0 : stalledTicks + 1;
                Policy.Tick(stalledTicks, Relays);
                HasRelayed |= !Policy.Relay.IsNone;
                if (!IsPeerPaused)
                {
                    var due = answers.FindAll(answer => answer.Due <= peerTicks);
                    answers.RemoveAll(due.Contains);
                    due.ForEach(answer => Policy.OnFinished(answer.Probe, answer.Works));
                    peerTicks++;
                }
            }
        }

        private void OnProbe(RouteProbe probe)
        {
            Probes++;
            answers.Add((probe, peerTicks + Delay(), Works(probe.Relay)));
        }
    }
}
