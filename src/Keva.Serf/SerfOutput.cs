using System.Net;
using Keva.Serf.Queries;

namespace Keva.Serf;

/// <summary>
/// An output of a <see cref="SerfNode"/>: an action that the node's caller must perform, or information that the caller may want. Process
/// outputs in the order in which they are returned.
/// </summary>
internal closed record SerfOutput;

internal sealed record SendDatagram(IPEndPoint To, byte[] Bytes) : SerfOutput;

/// <summary>
/// Connect to the address and send the bytes. Pass what arrives to <see cref="SerfNode.OnStreamData"/>. Call
/// <see cref="SerfNode.OnStreamClosed"/> when the stream ends or if the connection cannot be established.
/// </summary>
internal sealed record OpenStream(long Stream, IPEndPoint To, byte[] Bytes) : SerfOutput;

/// <summary>Send the bytes on a stream that another node has opened.</summary>
internal sealed record WriteStream(long Stream, byte[] Bytes) : SerfOutput;

/// <summary>
/// Send everything that has been written to the stream, then close the stream. The node ignores all further input from the stream.
/// </summary>
internal sealed record CloseStream(long Stream) : SerfOutput;

/// <summary>A member has answered a ping. <paramref name="RoundTrip"/> is how long the answer took.</summary>
internal sealed record MemberPinged(string Name, TimeSpan RoundTrip) : SerfOutput;

public enum MemberEventKind
{
    /// <summary>A member is now alive. Before, it was unknown, had failed or had left.</summary>
    Joined,

    /// <summary>A member has left the cluster, or an operator has marked a failed member as left.</summary>
    Left,

    Failed,

    /// <summary>The tags or the address of a member have changed.</summary>
    Updated,

    /// <summary>The cluster has forgotten a member: the member failed or left long ago, or an operator removed it.</summary>
    Reaped,
}

internal sealed record MemberChanged(MemberEventKind Kind, Member Member) : SerfOutput;

/// <summary>A user event. Each event is delivered once. That includes the events that this node has sent itself.</summary>
internal sealed record UserEventReceived(ulong LamportTime, string Name, byte[] Payload, bool Coalesce) : SerfOutput;

/// <summary>A query for the application. Answer it with <see cref="SerfNode.Respond"/>.</summary>
internal sealed record QueryReceived(ReceivedQuery Query) : SerfOutput;

/// <summary>A node has received the query and may answer it.</summary>
internal sealed record QueryAcknowledged(QueryId Query, string From) : SerfOutput;

internal sealed record QueryAnswered(QueryId Query, string From, byte[] Payload) : SerfOutput;

/// <summary>The query is closed, and no more answers will follow.</summary>
internal sealed record QueryFinished(QueryId Query, int Acknowledgements, int Answers) : SerfOutput;

/// <summary>The <see cref="SerfNode.Join"/> with this number has tried all its addresses.</summary>
internal sealed record JoinFinished(long Join, int Contacted, IReadOnlyList<JoinFailure> Failures) : SerfOutput;

/// <param name="Address">The address that did not let this node join.</param>
/// <param name="Reason">Why the join failed at this address.</param>
/// <param name="StrangerTags">
/// Set if the join failed because the other side's member list contains a node of another cluster (<see cref="SerfOptions.Admits"/>).
/// Contains the tags of that node.
/// </param>
internal sealed record JoinFailure(IPEndPoint Address, string Reason, IReadOnlyDictionary<string, string>? StrangerTags = null);

/// <summary>The node has left the cluster. The caller may close its sockets.</summary>
internal sealed record LeaveFinished : SerfOutput;

/// <summary>
/// The keyring has changed. Save it and call <see cref="SerfNode.OnKeyringSaved"/>; only then does the node that asked for the change get
/// an answer.
/// </summary>
internal sealed record KeyringChanged(Keyring Keyring, ReceivedQuery Query) : SerfOutput;

/// <summary>The result of an operation on the keys of the cluster.</summary>
internal sealed record KeyOperationFinished(QueryId Query, KeyOperationResult Result) : SerfOutput;

/// <summary>A node at another address claims the name of a member. The cluster keeps the address that it already knows.</summary>
internal sealed record NameConflict(string Name, IPEndPoint Known, IPEndPoint Claimant) : SerfOutput;

/// <summary>
/// This node has lost the members' vote on its name, and another node with the same name answers at a different address. So this node must
/// stop. It sends nothing more.
/// </summary>
internal sealed record NameConflictLost(int Answers, int InFavour) : SerfOutput;
