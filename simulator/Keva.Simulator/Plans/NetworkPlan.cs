using Keva.Simulator.World;

namespace Keva.Simulator.Plans;

/// <summary>
/// How unreliable the network is during the whole run. Connections keep the promises of <see cref="Keva.Node.Transport.IPeerNetwork"/>:
/// messages arrive in order and at most once. Only <see cref="DropRate"/>, <see cref="DuplicateRate"/> and <see cref="ReorderRate"/> break
/// these promises. The network is then worse than TCP, which Raft must also survive.
/// </summary>
internal sealed record NetworkPlan
{
    public required TimeSpan MinimumDelay { get; init; }

    public required TimeSpan MaximumDelay { get; init; }

    /// <summary>How often a message takes much longer than <see cref="MaximumDelay"/>. All messages behind it are also late.</summary>
    public required double SpikeRate { get; init; }

    public required TimeSpan MaximumSpike { get; init; }

    /// <summary>When a connection breaks, how often some of the messages on their way arrive late instead of never.</summary>
    public required double StragglerRate { get; init; }

    /// <summary>
    /// How often the first message on a connection is lost. Akka.Remote sometimes loses it if the other node has just restarted.
    /// </summary>
    public required double FirstLossRate { get; init; }

    /// <summary>How often a bit of a frame is flipped on its way.</summary>
    public required double CorruptionRate { get; init; }

    public required double DropRate { get; init; }

    public required double DuplicateRate { get; init; }

    public required double ReorderRate { get; init; }

    /// <summary>How often a gossip datagram is lost. This is much more frequent than a lost message on a connection.</summary>
    public required double GossipLossRate { get; init; }

    public required double GossipDuplicateRate { get; init; }

    /// <summary>How often a write breaks a gossip stream.</summary>
    public required double GossipBreakRate { get; init; }

    public static NetworkPlan Lan { get; } = new()
    {
        MinimumDelay = TimeSpan.FromMicroseconds(100),
        MaximumDelay = TimeSpan.FromMicroseconds(400),
        SpikeRate = 0,
        MaximumSpike = TimeSpan.Zero,
        StragglerRate = 0,
        FirstLossRate = 0,
        CorruptionRate = 0,
        DropRate = 0,
        DuplicateRate = 0,
        ReorderRate = 0,
        GossipLossRate = 0,
        GossipDuplicateRate = 0,
        GossipBreakRate = 0,
    };

    public static NetworkPlan Draw(SeededRandom random)
    {
        var isWorseThanTcp = random.Chance(0.3);
        return new NetworkPlan
        {
            MinimumDelay = TimeSpan.FromMicroseconds(random.Between(50, 500)),
            MaximumDelay = random.Chance(0.7)
                ? TimeSpan.FromMilliseconds(random.Between(1, 5))
                : TimeSpan.FromMilliseconds(random.Between(5, 80)),
            SpikeRate = random.Chance(0.5) ? 0 : random.Between(0, 0.01),
            MaximumSpike = TimeSpan.FromMilliseconds(random.Between(50, 1500)),
            StragglerRate = random.Chance(0.5) ? random.Fraction() : 0,
            FirstLossRate = random.Chance(0.5) ? random.Fraction() : 0,
            CorruptionRate = random.Chance(0.7) ? 0 : random.Between(0, 0.002),
            DropRate = isWorseThanTcp && random.Chance(0.6) ? random.Between(0, 0.1) : 0,
            DuplicateRate = isWorseThanTcp && random.Chance(0.6) ? random.Between(0, 0.2) : 0,
            ReorderRate = isWorseThanTcp && random.Chance(0.6) ? random.Between(0, 0.3) : 0,
            GossipLossRate = random.Chance(0.3) ? 0 : random.Between(0, random.Chance(0.2) ? 0.5 : 0.1),
            GossipDuplicateRate = random.Chance(0.6) ? 0 : random.Between(0, 0.2),
            GossipBreakRate = random.Chance(0.6) ? 0 : random.Between(0, 0.2),
        };
    }
}
