using Akka.Actor;
using Keva.Node.Consensus;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Remoting;
using Keva.Node.Watching;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Spaces;

/// <summary>
/// A proxy for a space that has no serving replica on this node. The actor takes the same requests as the gateway of a replica, and
/// forwards each request to a member of the space. If a member cannot serve the request and has changed nothing, the actor asks the next
/// member. A read also goes to the next member if the connection is lost or the answer is late. If no member can serve the request, the
/// actor keeps retrying until the time in the setting <c>http.leader-wait</c> has passed.
/// </summary>
internal sealed class RemoteSpaceActor : ReceiveActor, IWithTimers
{
    /// <summary>How long this actor lives on after the space is deleted, to answer requests that were already on their way.</summary>
    private static readonly TimeSpan TimeUntilNobodyAsks = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>If a member has not answered a read in this time, the next member gets the read, too. The first answer counts.</summary>
    private static readonly TimeSpan ReadPatience = TimeSpan.FromSeconds(1);

    private static readonly KevaFailure OutcomeUnknown =
        new(KevaError.OutcomeUnknown, "the connection to the node with the space was lost: the write may or may not have happened");

    private static readonly KevaFailure LostMember = new(
        KevaError.NotReady, "the connection to the member that had the snapshot open was lost");

    private readonly SpaceReplicaSetup setup;
    private readonly GroupId group;
    private readonly GatewayOptions options;
    private readonly SortedDictionary<long, Pending> pending = [];
    private readonly HashSet<NodeId> connected = [];

    // The member that answered most recently comes first. A member that has timed out goes to the end.
    private readonly List<NodeId> members = [];
    private IReadOnlyDictionary<NodeId, IActorRef> peers = new Dictionary<NodeId, IActorRef>();
    private IActorRef? watches;
    private long lastNumber;
    private bool isDropped;

    /// <param name="setup">What all actors of spaces have in common.</param>
    /// <param name="first">The space's record in the table of spaces when the actor starts.</param>
    public RemoteSpaceActor(SpaceReplicaSetup setup, SpaceChanged first)
    {
        (this.setup, group, options) = (setup, new GroupId(first.Space.Group), setup.Gateway);

        // A member's answer may arrive after this node has restarted. If request numbers began at 1 again, that late answer could match a
        // new request and reach the wrong client.
        lastNumber = (long)(options.Session >> 2);
        OnSpace(first);
        Receive<SpaceChanged>(OnSpace);
        Receive<SpaceDropped>(_ => OnDropped());
        Receive<ClientWrite>(Ask);
        Receive<ClientRead>(Ask);
        Receive<ClientReadSeveral>(Ask);
        Receive<ClientListing>(Ask);
        Receive<AskSpaceStatus>(Ask);
        Receive<OpenSpaceSnapshot>(Ask);
        Receive<AskMember>(message => Ask(message.Request, message.Member));
        Receive<WatchKeys>(message => (watches ??= StartWatches()).Forward(message));
        Receive<UnwatchKeys>(message => watches?.Forward(message));
        Receive<ReadWatch>(Ask);
        Receive<EndWatch>(OnEndWatch);
        Receive<PeersChanged>(message => peers = message.Actors);
        Receive<PeerConnected>(message => { connected.Add(message.Peer); });
        Receive<PeerDisconnected>(OnDisconnected);
        Receive<PeerMessageReceived>(OnMessage);
        Receive<Tick>(_ => OnTick());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static object Failed(object request, KevaFailure failure) => request switch
    {
        ClientWrite => new WriteOutcome(failure, 0, false, default),
        ClientRead read => new ReadOutcome(failure, false, default, 0, 0, read.Consistency, null),
        ClientListing listing => new ListOutcome { Error = failure, Served = listing.Consistency },
        AskSpaceStatus or DescribeReplica => SpaceStatus.Unknown(failure),
        OpenSpaceSnapshot or KeepSpaceSnapshot or CloseSpaceSnapshot => SpaceSnapshotState.Failed(failure),
        ReadSpaceSnapshot => new SpaceSnapshotChunk(failure, null),
        ReadWatch => WatchPage.Failed(failure),
        _ => new SeveralOutcome(failure, [], 0),
    };

    private static KevaFailure? FailureOf(object answer) => answer switch
    {
        WriteOutcome write => write.Error,
        ReadOutcome read => read.Error,
        ListOutcome list => list.Error,
        SeveralOutcome several => several.Error,
        SpaceStatus status => status.Error,
        SpaceSnapshotState state => state.Error,
        WatchPage page => page.Error,
        _ => null,
    };

    /// <summary>
    /// Whether the error concerns only the answering member: nothing was changed, and another member may be able to serve the request.
    /// </summary>
    private static bool IsOnlyHere(KevaError error) =>
        error is KevaError.Stopping or KevaError.Joining or KevaError.NotReady or KevaError.NoLeader;

    private IActorRef StartWatches()
    {
        // options.Session is a number that changes each time the process starts, so watch numbers do not repeat after a restart.
        var (self, firstNumber) = (Self, options.Session);
        return Context.ActorOf(ActorProps.Of(() => new RemoteWatchesActor(self, firstNumber)), "watches");
    }

    /// <summary>
    /// Tells all members that the watch has ended, because any of them may still be holding a request for the watch's next changes.
    /// </summary>
    private void OnEndWatch(EndWatch message)
    {
        var encoded = SpaceRequests.Encode(message);
        foreach (var member in members.Where(member => connected.Contains(member) && peers.ContainsKey(member)))
        {
            peers[member].Tell(new SendToPeer(member, group, new ClientRequest(++lastNumber, encoded)));
        }
    }

    private void OnSpace(SpaceChanged message)
    {
        var possible = SpaceMembers.Possible(message.Space).Where(id => id != setup.Identity.Self).ToArray();
        members.RemoveAll(id => !possible.Contains(id));
        members.AddRange(possible.Except(members));
    }

    private void OnDropped()
    {
        isDropped = true;
        Timers.StartSingleTimer(SpaceDropped.Instance, PoisonPill.Instance, TimeUntilNobodyAsks);
        foreach (var (number, asked) in pending.ToArray())
        {
            Answer(
                number,
                asked,
                Failed(
                    asked.Request, asked is { Request: ClientWrite, IsWaiting: false } ? OutcomeUnknown : TransactionRefusals.Elsewhere));
        }
    }

    private void Ask(object request) => Ask(request, NodeId.None);

    /// <param name="request">The request.</param>
    /// <param name="only">The only member that can answer; <c>NodeId.None</c> if every member can.</param>
    private void Ask(object request, NodeId only)
    {
        if (isDropped)
        {
            Sender.Tell(Failed(request, TransactionRefusals.Elsewhere));
            return;
        }

        var asked = new Pending(request, SpaceRequests.Encode(request), Sender) { Arrived = setup.Now(), Only = only };
        if (!only.IsNone && request is not DescribeReplica)
        {
            asked.Obstacle = LostMember;
        }

        if (pending.Count == 0)
        {
            Timers.StartPeriodicTimer(Tick.Instance, Tick.Instance, TickInterval, TickInterval);
        }

        pending.Add(++lastNumber, asked);
        Send(lastNumber, asked);
    }

    /// <summary>Sends the request to the next member. If all members have been asked, the next tick starts a new round.</summary>
    private void Send(long number, Pending asked)
    {
        var next = NextMember(asked);
        asked.IsWaiting = next.IsNone || !peers.ContainsKey(next);
        if (asked.IsWaiting)
        {
            asked.Tried.Clear();
            if (asked.Request is AskSpaceStatus or DescribeReplica)
            {
                // That nobody answers is a finding, too, so do not wait for a member to return.
                Answer(number, asked, asked.Guess ?? Failed(asked.Request, asked.Obstacle));
            }

            return;
        }

        asked.Tried.Add(next);
        asked.Sent = setup.Now();
        peers[next].Tell(new SendToPeer(next, group, new ClientRequest(number, asked.Encoded)));
    }

    private NodeId NextMember(Pending asked) =>
        (asked.Only.IsNone ? members : [asked.Only]).Find(member => !asked.Tried.Contains(member) && connected.Contains(member));

    private void OnMessage(PeerMessageReceived message)
    {
        if (message.Message is ClientRequest question && SpaceRequests.AsksForReplica(question.Content))
        {
            Context.Parent.Tell(new ReplicaAsked(message.From, group, question.Number));
            return;
        }

        if (message.Message is ClientRequest request && peers.TryGetValue(message.From, out var peer))
        {
            // The sender wrongly believes that this node has a replica of the space. Refuse the request, so that the sender asks another
            // node.
            peer.Tell(new SendToPeer(message.From, group, new ClientAnswer(request.Number, SpaceRequests.NotServed)));
            return;
        }

        if (message.Message is not ClientAnswer received || !pending.TryGetValue(received.Number, out var asked)
            || SpaceRequests.DecodeAnswer(asked.Request, received.Content, setup.Clock.GetUtcNow()) is not { } answer)
        {
            return;
        }

        if (asked.Only.IsNone && FailureOf(answer) is { } failure && IsOnlyHere(failure.Error))
        {
            asked.Obstacle = failure;
            Send(received.Number, asked);
            return;
        }

        if (asked.Request is AskSpaceStatus && answer is SpaceStatus { Error: null, Health.Judge.IsNone: true } guess)
        {
            // This member has not heard from a leader. It may be the only one that is cut off.
            asked.Guess ??= guess;
            Send(received.Number, asked);
            return;
        }

        if (answer is WriteOutcome { Error.Error: KevaError.NotLeader } refused && refused.SpaceLeader == setup.Identity.Self
            && asked.Request is ClientWrite { Routing: WriteRouting.LeaderOnly } write)
        {
            // This node's own replica is about to be removed. It still leads the space, but no longer takes requests from local clients. A
            // redirect to the leader would bring the client back to this node, so forward the write instead.
            Forget(received.Number);
            Self.Tell(write with { Routing = WriteRouting.Forward }, asked.Asker);
            return;
        }

        if (members.Count > 0 && members[0] != message.From && members.Remove(message.From))
        {
            members.Insert(0, message.From);
        }

        Answer(received.Number, asked, answer);
    }

    private void OnDisconnected(PeerDisconnected message)
    {
        connected.Remove(message.Peer);
        foreach (var (number, asked) in pending.Where(entry => !entry.Value.IsWaiting && entry.Value.Tried[^1] == message.Peer).ToArray())
        {
            if (asked.Request is ClientWrite)
            {
                Answer(number, asked, Failed(asked.Request, OutcomeUnknown));
            }
            else
            {
                // A watch request may already have waited a long time for changes. Restart its timeout for the next member.
                asked.Arrived = asked.Request is ReadWatch ? setup.Now() : asked.Arrived;
                Send(number, asked);
            }
        }
    }

    private void OnTick()
    {
        foreach (var (number, asked) in pending.ToArray())
        {
            var waited = setup.Now() - asked.Arrived;
            if (asked.IsWaiting && waited >= options.LeaderWait)
            {
                Answer(number, asked, Failed(asked.Request, asked.Obstacle));
            }
            else if (asked.IsWaiting)
            {
                Send(number, asked);
            }
            else if (waited >= options.RequestTimeout + (asked.Request is ReadWatch watch ? watch.Patience : TimeSpan.Zero))
            {
                // The member may have frozen. In that case its connection stays open, so the timeout is the only sign of trouble. From now
                // on, ask the other members first.
                AskLast(asked.Tried[^1]);
                Answer(number, asked, Failed(asked.Request, asked.Request is ClientWrite
                    ? new KevaFailure(KevaError.OutcomeUnknown, "no answer came in time: the write may or may not have happened")
                    : new KevaFailure(KevaError.NotReady, "the nodes with the space did not answer in time; try again")));
            }
            else if (asked.IsRead && setup.Now() - asked.Sent >= ReadPatience && !NextMember(asked).IsNone)
            {
                Send(number, asked);
            }
            else if (asked.Guess is { } guess && setup.Now() - asked.Sent >= ReadPatience)
            {
                Answer(number, asked, guess);
            }
        }
    }

    private void AskLast(NodeId member)
    {
        if (members.Remove(member))
        {
            members.Add(member);
        }
    }

    private void Answer(long number, Pending asked, object answer)
    {
        asked.Asker.Tell(answer);
        Forget(number);
    }

    private void Forget(long number)
    {
        pending.Remove(number);
        if (pending.Count == 0)
        {
            Timers.Cancel(Tick.Instance);
        }
    }

    private sealed record Pending(object Request, byte[] Encoded, IActorRef Asker)
    {
        public required TimeSpan Arrived { get; set; }

        /// <summary>When the request was last sent to a member.</summary>
        public TimeSpan Sent { get; set; }

        /// <summary>Whether the request has no side effects, so that several members may handle it at the same time.</summary>
        public bool IsRead => Request is ClientRead or ClientReadSeveral or ClientListing or AskSpaceStatus;

        /// <summary>The members to which the request was sent, in that order.</summary>
        public List<NodeId> Tried { get; } = [];

        /// <summary>The only member that can answer; <c>NodeId.None</c> if every member can.</summary>
        public NodeId Only { get; init; }

        /// <summary>Whether the request waits to be sent, because no member could take it.</summary>
        public bool IsWaiting { get; set; }

        /// <summary>Why no member has served the request so far.</summary>
        public KevaFailure Obstacle { get; set; } = new(
            KevaError.NotReady, "No node with a replica of the space answers; nothing was done.");

        /// <summary>The status according to a member without a leader. It is the answer only if no member knows better.</summary>
        public SpaceStatus? Guess { get; set; }
    }

    private sealed record Tick
    {
        public static readonly Tick Instance = new();
    }
}
