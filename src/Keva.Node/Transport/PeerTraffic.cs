using System.Collections.Concurrent;
using Keva.Node.Health;

namespace Keva.Node.Transport;

/// <summary>Counts the traffic with each peer. Thread-safe.</summary>
internal sealed class PeerTraffic
{
    // The maximum number of peers that get counters. No cluster has this many nodes. Peer names come from other nodes and may be wrong, so
    // there must be a limit.
    private const int MaxPeers = 256;

    private readonly ConcurrentDictionary<string, PeerCounters> peers = new(StringComparer.Ordinal);
    private readonly PeerCounters others = new();

    /// <summary>The counters of all peers so far, by name.</summary>
    public IEnumerable<KeyValuePair<string, PeerCounters>> All => peers;

    /// <summary>The number of connections that this node relays for other members.</summary>
    internal int Splices { get; set; }

    /// <summary>The names at both ends of each lane that this node relays.</summary>
    internal IReadOnlyList<(string From, string To)> RelayedLanes { get; set; } = [];

    /// <summary>The detours that this node uses, and those for which it is the relay.</summary>
    internal Detour[] DetoursOf(string self) =>
    [
        .. peers.Select(peer => peer.Value.Relay is { } relay ? Detour.Between(self, peer.Key, relay) : null)
            .OfType<Detour>()
            .Union(RelayedLanes.Select(lane => Detour.Between(lane.From, lane.To, self))),
    ];

    /// <summary>The counters of the peer of this name.</summary>
    public PeerCounters Of(string name)
    {
        if (peers.TryGetValue(name, out var counters))
        {
            return counters;
        }

        return peers.Count < MaxPeers ? peers.GetOrAdd(name, static _ => new PeerCounters()) : others;
    }
}

/// <summary>The counters of one peer, over all of its connections. Thread-safe.</summary>
internal sealed class PeerCounters
{
    private long sentBytes;
    private long receivedBytes;
    private long droppedMessages;
    private long laneMoves;

    public long SentBytes => Volatile.Read(ref sentBytes);

    public long ReceivedBytes => Volatile.Read(ref receivedBytes);

    /// <summary>The number of messages that were dropped because too many bytes were waiting.</summary>
    public long DroppedMessages => Volatile.Read(ref droppedMessages);

    /// <summary>The name of the member through which this node reaches the peer; null if there is no detour.</summary>
    internal string? Relay { get; set; }

    /// <summary>How often a lane to the peer has moved to a new connection.</summary>
    internal long LaneMoves => Volatile.Read(ref laneMoves);

    internal void LaneMoved() => Interlocked.Increment(ref laneMoves);

    internal void Sent(long bytes) => Interlocked.Add(ref sentBytes, bytes);

    internal void Received(long bytes) => Interlocked.Add(ref receivedBytes, bytes);

    internal void Dropped() => Interlocked.Increment(ref droppedMessages);
}
