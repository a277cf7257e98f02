using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Routing.Rounds;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Routing.Forwarding;

/// <summary>
/// Sends requests to the spaces that this node does not serve itself, and tracks each request until it is answered. A write goes to the
/// leader, and is valid only in that leader's term. If a member refuses a request for a reason of its own, the forwarder tries another
/// member, until <c>http.leader-wait</c> has passed.
/// </summary>
internal sealed class Forwarder(ForwardingSetup setup, PeerLinks peers)
{
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(50);

    // A waiting write takes about this much memory besides its content.
    private const int BytesPerWrite = 512;

    private static readonly TimeSpan ReadRetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan OverdueAfter = TimeSpan.FromSeconds(1);
    private static readonly byte[] LeaderProbe = SpaceRequests.Encode(AskSpaceStatus.Instance);

    private static readonly KevaFailure NobodyAnswers =
        new(KevaError.NotReady, "No node with a replica of the space answers; nothing was done.");

    private static readonly KevaFailure LostWrite =
        new(KevaError.OutcomeUnknown, "the connection to the node with the space was lost: the write may or may not have happened");

    private static readonly KevaFailure WriteTimedOut =
        new(KevaError.OutcomeUnknown, "no answer came in time: the write may or may not have happened");

    private static readonly KevaFailure ReadTimedOut =
        new(KevaError.NotReady, "the nodes with the space did not answer in time; try again");
    private static readonly KevaFailure LostMember = new(KevaError.NotReady, "the connection to the member was lost");
    private static readonly KevaFailure NoLeader = new(KevaError.NoLeader, "no leader was found in time; nothing was written");
    private static readonly KevaFailure NotLeader = new(KevaError.NotLeader, "This node is not the leader.");
    private static readonly KevaFailure Busy = new(KevaError.Busy, "too many bytes are waiting on this node; try again in a moment");

    private readonly Dictionary<GroupId, RemoteGroup> groups = [];
    private readonly Dictionary<long, ForwardedRequest> pending = [];

    // An answer may arrive after this node has restarted. If numbers began at 1 again, that answer could reach the wrong client.
    private long lastNumber = (long)(setup.Gateway.Session >> 2);
    private long queuedBytes;

    public bool IsEmpty => pending.Count == 0;

    public void OnSpace(SpaceChanged change)
    {
        var id = new GroupId(change.Space.Group);
        groups.TryAdd(id, new RemoteGroup(id, setup.ElectionTimeout));
        groups[id].OnSpace(change);
    }

    public bool Knows(GroupId group) => groups.ContainsKey(group);

    /// <summary>A write that is already sent still waits for its answer, because only the leader knows its outcome.</summary>
    public void OnDropped(GroupId id, TimeSpan now)
    {
        if (groups.Remove(id, out var group))
        {
            group.IsDropped = true;
            InOrder(request => request.Group == group && (!request.IsWrite || request.SentTo.IsNone)).ForEach(one => Send(one, now));
        }
    }

    /// <param name="message">A request of <see cref="SpaceRequests"/>, or an <see cref="AskMember"/> with such a request.</param>
    public void Add(GroupId id, object message, IActorRef requester, TimeSpan now)
    {
        var (only, content) = message is AskMember one ? (one.Member, NodeRequests.ToWire(one.Request)) : (NodeId.None, message);
        var group = groups.GetValueOrDefault(id) ?? new RemoteGroup(id, setup.ElectionTimeout) { IsDropped = id != GroupId.Zero };
        var request = new ForwardedRequest(++lastNumber, group, content, only, requester)
        {
            Arrived = now,
            Bytes = content is ClientWrite write ? BytesPerWrite + write.Command.ContentBytes : 0,
        };
        if (request.Kind.Delivery == Delivery.Notice)
        {
            SendToEach(only.IsNone ? group.Members : [only], group, SpaceRequests.Encode(content));
        }
        else if (setup.Gateway.QuarantineFailure() is { } failure)
        {
            requester.Tell(request.Kind.Fail(content, failure));
        }
        else if (request.IsWrite && queuedBytes > 0 && queuedBytes + request.Bytes > setup.Gateway.MaxQueuedBytesFor(request.Bytes))
        {
            requester.Tell(request.Kind.Fail(content, Busy));
        }
        else
        {
            queuedBytes += request.Bytes;
            pending.Add(request.Number, request);
            Send(request, now);
        }
    }

    public void OnAnswer(AnswerReceived received, TimeSpan now)
    {
        if (SpaceRequests.ParseAnswer(received.Answer.Content) is not { } wire)
        {
            return;
        }

        setup.Revisions.AdvanceTo(wire.Revision);
        if (groups.TryGetValue(received.Group, out var group) && group.OnAnswer(received.From, wire, now) && group.SearchedAt is not null)
        {
            group.SearchedAt = null;
            InOrder(waiting => waiting.Group == group && waiting.SentTo.IsNone).ForEach(waiting => Send(waiting, now));
        }

        if (pending.TryGetValue(received.Answer.Number, out var request))
        {
            OnAnswer(request, received.From, wire, now);
        }
    }

    public void OnDisconnected(NodeId peer, TimeSpan now)
    {
        foreach (var group in groups.Values)
        {
            group.AskLast(peer);
        }

        foreach (var request in InOrder(request => request.SentTo == peer))
        {
            if (request.IsWrite)
            {
                Fail(request, LostWrite);
            }
            else
            {
                // A watch may already have waited a long time for changes. Restart its timeout for the next member.
                request.Arrived = request.Request is ReadWatch ? now : request.Arrived;
                Send(request, now);
            }
        }
    }

    public void OnTick(TimeSpan now)
    {
        if (pending.Values.Any(request => request.IsWrite && now - request.Arrived >= OverdueAfter))
        {
            setup.OnWriteOverdue();
        }

        foreach (var request in InOrder(request => request.SentTo.IsNone || IsLate(request, now) || HasTimedOut(request, now)))
        {
            if (HasTimedOut(request, now))
            {
                // The member may hang. Its connection then stays open, so the timeout is the only sign of trouble.
                request.Group.AskLast(request.SentTo);
                var late = request.IsWrite ? WriteTimedOut : ReadTimedOut;
                Fail(request, request.SentTo.IsNone ? FailureOf(request) : late);
            }
            else if (request.SentTo.IsNone || request.FallbackStatus is not null || !NextMember(request, now).IsNone)
            {
                Send(request, now);
            }
        }
    }

    private static bool IsLate(ForwardedRequest request, TimeSpan now) =>
        (request.Kind.Delivery is Delivery.Read or Delivery.Survey || request.Request is ReadWatch)
        && now - request.SentAt >= ReadRetryDelay
        && now - request.Arrived >= request.MaxWait + ReadRetryDelay;

    // A follower needs one more round trip for each step of a list. So a list finds the leader for its next step, and for the next list.
    private static bool PrefersLeader(ForwardedRequest request) =>
        request.Request is ClientListing { Consistency: not ReadConsistency.Stale, Range.Within: not null };

    private bool HasTimedOut(ForwardedRequest request, TimeSpan now) => now - request.Arrived >=
        (request.SentTo.IsNone && request.LastFailure?.Error != KevaError.Busy
            ? setup.Gateway.LeaderWait
            : setup.Gateway.RequestTimeout + request.MaxWait);

    private void OnAnswer(ForwardedRequest request, NodeId from, Wire.Answer wire, TimeSpan now)
    {
        if (AnswerCodec.DecodeFailure(wire) is { } failure
            && request.OnlyMember.IsNone && RetryRules.ByForwarder(failure, request.Kind.Delivery == Delivery.Read))
        {
            request.LastFailure = failure.Error == KevaError.NotLeader ? NoLeader : failure;
        }
        else if (request.Kind.DecodeAnswer(request.Request, wire, setup.Clock.GetUtcNow()) is not { } answer)
        {
            return;
        }
        else if (request.Request is AskSpaceStatus && answer is SpaceStatus { Error: null, Health.EvaluatedBy.IsNone: true } guess)
        {
            // This member has not heard from a leader. It may be the only one that is cut off.
            request.FallbackStatus ??= guess;
        }
        else
        {
            request.Group.AskFirst(PrefersLeader(request) && request.Group.LeaderAt(now) is { IsNone: false } leader ? leader : from);
            Finish(request, answer);
            return;
        }

        if (request.SentTo == from)
        {
            Send(request, now);
        }
    }

    private void Send(ForwardedRequest request, TimeSpan now)
    {
        var group = request.Group;
        var leader = request.Group.LeaderAt(now);
        if (group.IsDropped)
        {
            Fail(request, KevaFailure.WrongGroup);
        }
        else if (request.Request is ClientWrite { Routing: WriteRouting.LeaderOnly } && !leader.IsNone && leader != setup.Self)
        {
            Finish(request, request.Kind.Fail(request.Request, NotLeader, leader));
        }
        else if (NextMember(request, now) is { IsNone: false } member)
        {
            var content = request.Request switch
            {
                ClientWrite write => write with { OnlyInTerm = write.OnlyInTerm ?? group.Term, After = setup.Revisions.Floor },
                ReadWatch watch when now - request.Arrived >= watch.MaxWait => watch with { MaxWait = TimeSpan.Zero },
                var other => other,
            };
            request.OnSent(member, now);
            peers.Send(member, group.Id, new ClientRequest(request.Number, SpaceRequests.Encode(content)));
            if (PrefersLeader(request))
            {
                SearchLeader(group, now);
            }
        }
        else if (request.IsWrite && !request.OnlyMember.IsNone)
        {
            // The router tries again, and may know the next leader of group 0 by then.
            Fail(request, request.LastFailure ?? RoundErrors.NoCoordinator);
        }
        else if (request.Kind.Delivery == Delivery.Survey)
        {
            Finish(request, request.FallbackStatus ?? request.Kind.Fail(request.Request, FailureOf(request)));
        }
        else
        {
            request.EndRound();
            if (request.IsWrite)
            {
                SearchLeader(group, now);
            }
        }
    }

    private void SearchLeader(RemoteGroup group, TimeSpan now)
    {
        if (group.LeaderAt(now).IsNone && !(now - group.SearchedAt < TickInterval / 2))
        {
            group.SearchedAt = now;
            SendToEach(group.Members, group, LeaderProbe);
        }
    }

    private NodeId NextMember(ForwardedRequest request, TimeSpan now)
    {
        var first = request.OnlyMember.IsNone ? request.Group.LeaderAt(now) : request.OnlyMember;
        if (CanTake(first, request))
        {
            return first;
        }

        return request.OnlyMember.IsNone && !request.IsWrite ? FirstAvailable(request) : NodeId.None;
    }

    private NodeId FirstAvailable(ForwardedRequest request) => request.Group.Members.FirstOrDefault(member => CanTake(member, request));

    private bool CanTake(NodeId member, ForwardedRequest request)
    {
        if (!peers.IsConnected(member) || request.WasSentTo(member))
        {
            return false;
        }

        var hasCapacity = HasCapacity(member);
        request.LastFailure = hasCapacity ? request.LastFailure : Busy;
        return hasCapacity;
    }

    private bool HasCapacity(NodeId member) => peers.BacklogOf(member) < setup.MaxBacklogBytes;

    private void SendToEach(IEnumerable<NodeId> members, RemoteGroup group, byte[] request)
    {
        foreach (var member in members.Where(member => peers.IsConnected(member) && HasCapacity(member)))
        {
            peers.Send(member, group.Id, new ClientRequest(++lastNumber, request));
        }
    }

    private KevaFailure FailureOf(ForwardedRequest request) => request switch
    {
        { LastFailure: { } known } => known,
        { OnlyMember.IsNone: false } => LostMember,
        { IsWrite: true } when request.Group.Members.Any(peers.IsConnected) => NoLeader,
        _ => NobodyAnswers,
    };

    private List<ForwardedRequest> InOrder(Func<ForwardedRequest, bool> isWanted) =>
        [.. pending.Values.Where(isWanted).OrderBy(request => request.Number)];

    private void Fail(ForwardedRequest request, KevaFailure failure) => Finish(request, request.Kind.Fail(request.Request, failure));

    private void Finish(ForwardedRequest request, object answer)
    {
        pending.Remove(request.Number);
        queuedBytes -= request.Bytes;
        request.Requester.Tell(answer);
    }
}
