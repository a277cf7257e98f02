using System.Net;
using Keva.Serf;

namespace Keva.Node.Gossip;

/// <summary>
/// Gives code in the same process access to the node's gossip layer. This interface is meant for operational tasks; the store does not
/// depend on it. All methods work without a leader, and can be called from any thread. If a method needs no other node, it answers within
/// the request timeout. The methods that join a gossip pool or change encryption keys need other nodes, and take a minute at most. If the
/// request is wrong, or cannot be served now, the method throws a <see cref="GossipException"/> with a human-readable message.
/// </summary>
public interface IGossipService
{
    /// <summary>Returns the members as this node sees them now.</summary>
    Task<GossipView> GetViewAsync(CancellationToken cancellation = default);

    /// <summary>Sends an event to all nodes. Name and payload may have at most 512 bytes together.</summary>
    Task SendEventAsync(string name, ReadOnlyMemory<byte> payload, bool coalesce = false, CancellationToken cancellation = default);

    /// <summary>Sends a query to all nodes, or to some, and streams the answers. The last item is <see cref="QueryEnded"/>.</summary>
    IAsyncEnumerable<QueryProgress> QueryAsync(
        string name, ReadOnlyMemory<byte> payload, QueryParameters parameters, CancellationToken cancellation = default);

    /// <summary>Marks a failed member as left. With <paramref name="prune"/>, all nodes forget the member.</summary>
    /// <returns>False if there is no such member.</returns>
    Task<bool> ForceLeaveAsync(string member, bool prune, CancellationToken cancellation = default);

    /// <summary>Makes this node join the gossip pool of the nodes at the given addresses, which have the form <c>host:port</c>.</summary>
    Task<GossipJoinOutcome> JoinAsync(IReadOnlyList<string> addresses, bool ignoreOldEvents, CancellationToken cancellation = default);

    /// <summary>Adds a gossip encryption key of 16, 24 or 32 bytes to all nodes, so that they can decrypt with it.</summary>
    Task<KeyOperationResult> InstallKeyAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation = default);

    /// <summary>Makes all nodes encrypt with this key, which must be installed.</summary>
    Task<KeyOperationResult> UseKeyAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation = default);

    /// <summary>Removes an encryption key from all nodes. It must not be the key with which they encrypt.</summary>
    Task<KeyOperationResult> RemoveKeyAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation = default);

    /// <summary>Lists the encryption keys of all nodes. The result contains secrets.</summary>
    Task<KeyOperationResult> ListKeysAsync(CancellationToken cancellation = default);

    /// <summary>Estimates how long a message takes from one member to the other and back; null if there is no estimate.</summary>
    Task<TimeSpan?> EstimateRoundTripAsync(string from, string to, CancellationToken cancellation = default);

    /// <summary>
    /// Streams membership changes, user events and queries from now on, until the call is cancelled or the node stops. If the caller is too
    /// slow, it misses items, and a <see cref="NewsLost"/> tells it how many.
    /// </summary>
    IAsyncEnumerable<GossipNews> WatchAsync(CancellationToken cancellation = default);

    /// <summary>
    /// Like <see cref="WatchAsync"/>, for callers that must know when the subscription begins. The subscription is active as soon as the
    /// returned task has completed.
    /// </summary>
    Task<GossipWatch> StartWatchingAsync(CancellationToken cancellation = default);
}

/// <summary>The gossip layer cannot serve a request. The message gives the reason.</summary>
public sealed class GossipException(string message) : Exception(message)
{
    /// <summary>Whether the request itself is wrong, so that repeating it is useless.</summary>
    public bool IsBadRequest { get; init; }
}

/// <summary>The members of the gossip pool as one node sees them.</summary>
/// <param name="Name">The name of that node.</param>
/// <param name="Members">All members that the node remembers, including itself, ordered by name (ordinal).</param>
/// <param name="Clocks">The node's Lamport times.</param>
/// <param name="HealthScore">
/// Zero if the node is healthy. Higher if its probes go unanswered. The higher the score, the longer the node waits for the answers of
/// other nodes.
/// </param>
/// <param name="IsEncrypted">Whether the node encrypts its gossip.</param>
/// <param name="RefusedMessages">The number of received messages that could not be used.</param>
/// <param name="Dropped">The number of messages that could not be sent, or that arrived faster than the node could handle them.</param>
/// <param name="MalformedPeers">The number of members that claim to be Keva nodes but have invalid tags.</param>
public sealed record GossipView(
    string Name,
    IReadOnlyList<Member> Members,
    LamportTimes Clocks,
    int HealthScore,
    bool IsEncrypted,
    long RefusedMessages,
    long Dropped,
    int MalformedPeers);

/// <param name="Contacted">The number of addresses that answered.</param>
/// <param name="Failures">The addresses that did not answer, each with the reason.</param>
public sealed record GossipJoinOutcome(int Contacted, IReadOnlyList<GossipJoinFailure> Failures);

public sealed record GossipJoinFailure(string Address, string Reason);

/// <summary>One item in the stream of a query's results: an acknowledgement, an answer, or the end of the query.</summary>
public closed record QueryProgress;

/// <summary>The node named in <c>From</c> has received the query.</summary>
public sealed record QueryAcknowledgement(string From) : QueryProgress;

public sealed record QueryAnswer(string From, ReadOnlyMemory<byte> Payload) : QueryProgress;

/// <summary>The query's deadline has passed, and no more answers follow.</summary>
public sealed record QueryEnded(int Acknowledgements, int Answers) : QueryProgress;

/// <summary>A notification for subscribers, such as a membership change, a user event or a query.</summary>
public closed record GossipNews;

public sealed record MemberNews(MemberEventKind Kind, Member Member) : GossipNews;

public sealed record UserEventNews(ulong LamportTime, string Name, ReadOnlyMemory<byte> Payload, bool Coalesce) : GossipNews;

/// <summary>This node has received a query.</summary>
public sealed record QueryNews(QueryId Id, string Name, ReadOnlyMemory<byte> Payload, string From, IPEndPoint ReplyTo) : GossipNews;

/// <summary>The subscriber was too slow. At this point in the stream, <c>Count</c> items are missing.</summary>
public sealed record NewsLost(long Count) : GossipNews;
