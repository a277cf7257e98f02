using System.Net;
using System.Threading.Channels;
using Keva.Serf;

namespace Keva.Node.Gossip;

// The requests that GossipService sends to the gossip actor. If a request fails, the answer is a failure with a GossipException.

internal sealed record GetGossipView
{
    public static readonly GetGossipView Instance = new();
}

/// <summary>Answered with <see cref="GossipDone"/>.</summary>
internal sealed record SendUserEvent(string Name, ReadOnlyMemory<byte> Payload, bool Coalesce);

/// <summary>
/// Answered with <see cref="GossipDone"/> once the query is sent. The answers of other nodes go to <paramref name="Progress"/>, which is
/// completed when the query ends.
/// </summary>
internal sealed record StartQuery(
    string Name, ReadOnlyMemory<byte> Payload, QueryParameters Parameters, ChannelWriter<QueryProgress> Progress);

/// <summary>The answer says whether there is such a member.</summary>
internal sealed record ForceLeaveMember(string Member, bool Prune);

/// <summary>Answered with a <see cref="GossipJoinOutcome"/>.</summary>
internal sealed record JoinAddresses(IReadOnlyList<string> Addresses, bool IgnoreOldEvents);

/// <summary>Answered with a <see cref="KeyOperationResult"/>.</summary>
internal sealed record ChangeKeys(KeyringChange Change, ReadOnlyMemory<byte> Key);

internal enum KeyringChange
{
    Install,
    Use,
    Remove,
    List,
}

/// <summary>Answered with a <see cref="RoundTripEstimate"/>.</summary>
internal sealed record EstimateRoundTrip(string From, string To);

internal sealed record RoundTripEstimate(TimeSpan? Time);

/// <summary>
/// Answered with <see cref="GossipDone"/>. From then on, all membership changes, user events and queries are written to
/// <paramref name="Events"/>.
/// </summary>
internal sealed record StartWatching(ChannelWriter<GossipNews> Events);

internal sealed record StopWatching(ChannelWriter<GossipNews> Events);

internal sealed record GossipDone
{
    public static readonly GossipDone Instance = new();
}

/// <summary>The DNS lookup has finished for one of the addresses that this node is trying to join.</summary>
internal sealed record AddressResolved(JoinAttempt Attempt, string Address, IReadOnlyList<IPEndPoint> EndPoints, string? Problem);

/// <summary>From now on, the node gives this answer to each query with this name. With null, it gives none. There is no reply.</summary>
internal sealed record SetQueryAnswer(string Name, byte[]? Answer);

/// <summary>Contacts the seeds now, including those at which a known node has failed. There is no reply.</summary>
internal sealed record ProbeSeeds
{
    public static readonly ProbeSeeds Instance = new();
}
