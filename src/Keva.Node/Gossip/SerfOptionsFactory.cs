using Keva.Node.Security.Tls;
using Keva.Serf;

namespace Keva.Node.Gossip;

/// <summary>Converts the gossip settings into the options of the protocol.</summary>
internal static class SerfOptionsFactory
{
    /// <summary>
    /// Scales how often each update is gossiped. Serf agents use 4. That is too low for a cluster of a few nodes: by chance, a member would
    /// miss about one update in a hundred. If the missed update reports a failure, the member learns of that failure several seconds late.
    /// </summary>
    private const int RetransmitMultiplier = 6;

    /// <param name="setup">The node's settings and dependencies.</param>
    /// <param name="admits">Tells whether a node with these tags may take part in this node's gossip.</param>
    public static SerfOptions Create(SerfActorSetup setup, Func<IReadOnlyDictionary<string, string>, bool> admits) => new()
    {
        Name = setup.Name,
        Advertise = setup.Network.Advertised,
        Tags = MemberTags.Create(setup, setup.Cluster, isJoining: false),
        Keyring = setup.Keys.Initial,
        TakesPlain = setup.Tls is TlsMode.Accept or TlsMode.Send,
        SendsPlain = setup.Tls == TlsMode.Accept,
        Timing = Timing(setup.Settings),
        Compress = setup.Settings.Compression,
        DeadNodeReclaimTime = setup.Settings.DeadNodeReclaimTime,
        ReconnectInterval = setup.Settings.ReconnectInterval,
        ReconnectTimeout = setup.Settings.TombstoneTimeout,
        TombstoneTimeout = setup.Settings.TombstoneTimeout,
        Admits = (_, tags) => admits(tags),
    };

    public static GossipTiming Timing(GossipSettings settings) => GossipTiming.Lan with
    {
        ProbeInterval = settings.ProbeInterval,
        ProbeTimeout = settings.ProbeTimeout,
        SuspicionMultiplier = settings.SuspicionMultiplier,
        RetransmitMultiplier = RetransmitMultiplier,
        GossipInterval = settings.GossipInterval,
        GossipNodes = settings.GossipNodes,
        PushPullInterval = settings.PushPullInterval,
    };
}
