using Akka.Actor;
using Google.Protobuf;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Simulator.Actors;
using Keva.Store.Commands;

namespace Keva.Tests.Node.Routing.Forwarding;

/// <summary>A node without a replica of a space passes the requests of clients on to the members 2, 3 and 4.</summary>
public sealed class ForwarderTests
{
    private static readonly ClientWrite Write = new(new SetCommand("s/1"u8.ToArray(), "v"u8.ToArray()), WriteRouting.Forward);
    private static readonly ClientRead Read = new("s/1"u8.ToArray(), ReadConsistency.Linearizable);

    private readonly DeterministicDispatcher world = new(seed: 1);
    private readonly HashSet<ulong> hung = [];
    private readonly Dictionary<ulong, KevaFailure> refusals = [];
    private readonly List<(ulong To, long Number, object Request)> sent = [];
    private readonly List<object> answers = [];
    private IActorRef forwarder;
    private (ulong Leader, long Term) leadership = (3, 7);

    public ForwarderTests() => forwarder = Start(session: 0x1234_5678_9ABC_DEF0);

    private IEnumerable<(ulong To, long? Term)> Writes =>
        sent.Where(one => one.Request is ClientWrite).Select(one => (one.To, ((ClientWrite)one.Request).OnlyInTerm?.Value));

    private WriteOutcome LastWrite => (WriteOutcome)answers[^1];

    [Fact]
    public void A_write_goes_straight_to_the_leader_despite_a_hung_follower()
    {
        hung.Add(2);

        Ask(Write);

        Assert.Equal([(3, 7)], Writes);
        Assert.Null(LastWrite.Error);
    }

    [Fact]
    public void An_unanswered_write_is_not_resent_and_later_writes_reach_the_new_leader()
    {
        Ask(Write);
        hung.Add(3);
        Ask(Write, seconds: 1);
        leadership = (4, 8);

        Ask(Write, seconds: 5);

        Assert.Equal([(3, 7), (3, 7), (4, 8)], Writes);
        Assert.Equal([null, null, KevaError.OutcomeUnknown], answers.Select(answer => ((WriteOutcome)answer).Error?.Error));
    }

    [Theory]
    [InlineData(KevaError.NotLeader)]
    [InlineData(KevaError.Stopping)]
    [InlineData(KevaError.Joining)]
    public void A_write_that_a_former_leader_refuses_goes_to_its_successor(KevaError refusal)
    {
        Ask(Write);
        (leadership, refusals[3]) = ((4, 8), new KevaFailure(refusal, "no"));

        Ask(Write);

        Assert.Equal([(3, 7), (3, 7), (4, 8)], Writes);
        Assert.Equal(4, LastWrite.Revision);
    }

    [Fact]
    public void A_deposed_leader_that_still_claims_to_lead_gets_no_write()
    {
        Ask(Write, seconds: 1);
        leadership = (2, 6);

        Ask(Write, seconds: 4);

        Assert.Equal([(3, 7)], Writes);
        Assert.Equal(KevaError.NoLeader, LastWrite.Error?.Error);
    }

    [Fact]
    public void A_write_that_must_not_be_forwarded_is_refused_with_the_name_of_the_leader()
    {
        Ask(Write with { Routing = WriteRouting.LeaderOnly });

        Assert.Empty(Writes);
        Assert.Equal((KevaError.NotLeader, new NodeId(3)), (LastWrite.Error?.Error, LastWrite.SpaceLeader));
    }

    [Fact]
    public void An_Elsewhere_refusal_reaches_the_forwarding_node()
    {
        refusals[3] = KevaFailure.WrongGroup;

        Ask(Write);

        Assert.True(LastWrite.Error?.IsWrongGroup);
    }

    [Fact]
    public void Writes_beyond_the_limit_on_waiting_bytes_are_refused_at_once()
    {
        hung.Add(3);
        var large = Write with { Command = new SetCommand("s/1"u8.ToArray(), new byte[600_000]) };

        Ask(large);
        Ask(large);

        Assert.Equal(KevaError.Busy, ((WriteOutcome)Assert.Single(answers)).Error?.Error);
    }

    [Fact]
    public void Reads_fail_over_from_a_hung_member_to_the_next_member()
    {
        hung.Add(2);

        Ask(Read, seconds: 2);
        Ask(Read);

        Assert.Equal([2UL, 3, 3], sent.Select(one => one.To));
        Assert.Equal([3, 3], answers.Select(answer => ((ReadOutcome)answer).StoreRevision));
    }

    [Fact]
    public void A_watch_leaves_a_hung_member_a_second_after_its_answer_was_due()
    {
        hung.Add(2);

        Ask(new ReadWatch(1, "s/"u8.ToArray(), new WatchPosition(1, 0), TimeSpan.FromSeconds(1)), seconds: 1.9);
        Assert.Empty(answers);
        world.AdvanceBy(TimeSpan.FromSeconds(0.2));

        Assert.Equal([(2, 1), (3, 0)], sent.Select(one => (one.To, ((ReadWatch)one.Request).MaxWait.Seconds)));
        Assert.Equal(3, ((WatchPage)Assert.Single(answers)).Revision);
    }

    [Fact]
    public void A_read_waits_while_no_member_has_room_for_its_answer()
    {
        refusals[2] = refusals[3] = refusals[4] = new KevaFailure(KevaError.Busy, "no room");
        Ask(Read, seconds: 4);
        Assert.Empty(answers);

        refusals.Clear();
        world.AdvanceBy(2 * Forwarder.TickInterval);

        Assert.Null(((ReadOutcome)Assert.Single(answers)).Error);
    }

    [Fact]
    public void A_response_from_before_a_restart_is_not_matched_to_a_new_request()
    {
        hung.Add(2);
        Ask(Read);
        forwarder = Start(session: 0x0FED_CBA9_8765_4321);
        Ask(Read);

        Answer(2, sent[0].Number, Read);
        world.RunUntilIdle();

        Assert.Empty(answers);
    }

    private IActorRef Start(ulong session)
    {
        var host = world.AddHost($"n{session}");
        var setup = RemoteSpace.Setup(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(3), host.TimeProvider, session);
        var actor = RemoteSpace.Start(host.StartSystem("keva"), setup);
        RemoteSpace.Connect(actor, OnSent, [new NodeId(2), new NodeId(3), new NodeId(4)]);
        return actor;
    }

    private void Ask(object request, double seconds = 0.001)
    {
        var client = new ReplyRef(((IInternalActorRef)forwarder).Provider, answers.Add);
        ForwarderActor.GatewayOf(forwarder, RemoteSpace.Group).Tell(request, client);
        world.AdvanceBy(TimeSpan.FromSeconds(seconds));
    }

    private void OnSent(SendToPeer message)
    {
        var (number, content) = (ClientRequest)message.Message;
        sent.Add((message.To.Value, number, SpaceRequests.Decode(content)!));
        if (!hung.Contains(message.To.Value))
        {
            Answer(message.To.Value, number, sent[^1].Request);
        }
    }

    // The revision in an answer is the number of the member.
    private void Answer(ulong member, long number, object request)
    {
        object answer = request switch
        {
            AskSpaceStatus =>
                new SpaceStatus(null, null, 0, 0, new ClusterHealth([], [], true) { EvaluatedBy = new NodeId(leadership.Leader) }),
            _ when refusals.TryGetValue(member, out var refusal) => refusal,
            ReadWatch => new WatchPage(null, [], (long)member),
            ClientWrite => new WriteOutcome(null, (long)member, false, default),
            _ => new ReadOutcome(null, false, default, 0, (long)member, ReadConsistency.Linearizable, null),
        };
        var wire = SpaceRequests.ToWire(answer, default);
        (wire.Leader, wire.Term) = leadership;

        forwarder.Tell(new AnswerReceived(new NodeId(member), RemoteSpace.Group, new ClientAnswer(number, wire.ToByteArray())));
    }
}
