using Akka.Actor;
using Keva.Node.Gateway;
using Keva.Raft;

namespace Keva.Node.Routing.Forwarding;

/// <summary>A request that the <see cref="Forwarder"/> has not answered yet.</summary>
/// <param name="onlyMember">The only node that can answer; none if every member can.</param>
internal sealed class ForwardedRequest(long number, RemoteGroup group, object request, NodeId onlyMember, IActorRef requester)
{
    private List<NodeId>? tried;

    public long Number => number;

    public RemoteGroup Group => group;

    public object Request => request;

    public NodeId OnlyMember => onlyMember;

    public IActorRef Requester => requester;

    public RequestKind Kind { get; } = SpaceRequests.KindOf(request);

    public bool IsWrite => Kind.Delivery == Delivery.Write;

    /// <summary>How long a healthy member may hold the request, while it waits for a change.</summary>
    public TimeSpan MaxWait => (request as ReadWatch)?.MaxWait ?? TimeSpan.Zero;

    /// <summary>The memory that counts towards the limit on waiting writes.</summary>
    public long Bytes { get; init; }

    public required TimeSpan Arrived { get; set; }

    /// <summary>The member whose answer is awaited; none while the request waits to be sent.</summary>
    public NodeId SentTo { get; private set; }

    public TimeSpan SentAt { get; private set; }

    /// <summary>Why no member has served the request so far; null if none has said why.</summary>
    public KevaFailure? LastFailure { get; set; }

    /// <summary>The status according to a member without a leader. It is the answer only if no member knows better.</summary>
    public SpaceStatus? FallbackStatus { get; set; }

    public bool WasSentTo(NodeId member) => member == SentTo || tried?.Contains(member) == true;

    public void OnSent(NodeId member, TimeSpan now)
    {
        if (!SentTo.IsNone)
        {
            (tried ??= []).Add(SentTo);
        }

        SentTo = member;
        SentAt = now;
    }

    /// <summary>No member can take the request now. The next round may ask all of them again.</summary>
    public void EndRound()
    {
        SentTo = NodeId.None;
        tried = null;
    }
}
