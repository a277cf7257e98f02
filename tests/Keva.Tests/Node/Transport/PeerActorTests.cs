using Akka.Actor;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Hosting.Settings;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Simulator.Actors;

namespace Keva.Tests.Node.Transport;

public sealed class PeerActorTests
{
    private static readonly NodeId Old = new(7);
    private static readonly NodeId New = new(8);

    private readonly DeterministicDispatcher world = new(seed: 1);
    private readonly NetworkUnderTest network = new();
    private readonly List<object> received = [];
    private readonly SendBacklog backlog = new();
    private readonly ActorSystem system;

    public PeerActorTests() => system = world.AddHost("n1").StartSystem("keva");

    [Fact]
    public void Messages_for_a_wiped_node_do_not_reach_its_replacement()
    {
        var peer = Connect();
        peer.Tell(new SendToPeer(Old, GroupId.Zero, new CommitNotice(new Term(3), new LogIndex(9))));
        peer.Tell(new SendToPeer(New, GroupId.Zero, new CommitNotice(new Term(3), new LogIndex(1))));
        world.RunUntilIdle();

        Assert.Equal([new CommitNotice(new Term(3), new LogIndex(1))], network.Sent);
    }

    [Fact]
    public void Stopping_a_peer_actor_reports_PeerDown()
    {
        // The peer's host may have died silently, which would go unnoticed for a long time.
        system.Stop(Connect());
        world.RunUntilIdle();

        Assert.Equal(New, Assert.Single(received.OfType<PeerDown>()).Remote.Node);
    }

    [Fact]
    public void Only_client_responses_are_queued_while_the_peer_connects()
    {
        var answer = new ClientAnswer(1, new byte[10]);

        Connect(
            new SendToPeer(New, GroupId.Zero, new CommitNotice(new Term(3), new LogIndex(1))),
            Batch(New, new ClientRequest(5, new byte[10])),
            Batch(Old, new ClientAnswer(2, new byte[10])),
            Batch(New, answer));

        Assert.Equal([answer], network.Sent);
        Assert.Equal(0, backlog.Bytes);
    }

    [Fact]
    public void Forwarded_requests_and_answers_wait_for_room_in_the_connection_and_keep_their_order()
    {
        RaftMessage[] all = [new ClientAnswer(1, new byte[1000]), new ClientRequest(2, new byte[1000]), new ClientAnswer(3, default)];
        var peer = Connect();
        network.IsFull = true;
        peer.Tell(Batch(New, all));
        world.AdvanceBy(TimeSpan.FromSeconds(1));
        Assert.InRange(backlog.Bytes, 2000, 3000);

        network.IsFull = false;
        world.AdvanceBy(TimeSpan.FromMilliseconds(20));

        Assert.Equal(all, network.Sent);
        Assert.Equal(0, backlog.Bytes);
    }

    private EnqueueInOutbox Batch(NodeId to, params RaftMessage[] messages)
    {
        Array.ForEach(messages, backlog.Add);
        return new EnqueueInOutbox([.. messages.Select(message => new SendToPeer(to, new GroupId(1), message))], backlog);
    }

    /// <param name="early">Messages that the actor gets before its connections are open.</param>
    private IActorRef Connect(params object[] early)
    {
        var settings = SettingsLoader.Load(new StartOptions()).Settings!.Transport;
        var node = system.ActorOf(ActorProps.Create(() => new Recorder(received)), "node");
        var peer = system.ActorOf(
            ActorProps.Create(
                () => new PeerActor("host2:4000", New, Hello(new NodeId(1)), network, settings, new Random(1), _ => null, node)),
            "peer");
        Array.ForEach(early, message => peer.Tell(message));
        world.RunUntilIdle();
        Assert.Equal(2, network.Events.Count);
        Assert.All(network.Events, events => events.OnConnected(Hello(New)));
        world.RunUntilIdle();
        return peer;
    }

    private static PeerHello Hello(NodeId node) =>
        new("keva", new ClusterId(1), node, $"host{node.Value}", "host2:4000", "host2:3800", "1.0", FirstConfiguration: null);

    private sealed class Recorder(List<object> received) : UntypedActor
    {
        protected override void OnReceive(object message) => received.Add(message);
    }

    private sealed class NetworkUnderTest : IPeerNetwork, IPeerConnection
    {
        public List<IPeerConnectionEvents> Events { get; } = [];

        public List<RaftMessage> Sent { get; } = [];

        public bool IsFull { get; set; }

        public void Listen(string host, int port, IInboundPeers inbound) => throw new NotSupportedException();

        public IPeerConnection Connect(string address, PeerLane lane, PeerHello greeting, IPeerConnectionEvents events)
        {
            Events.Add(events);
            return this;
        }

        public bool TrySend(GroupId group, RaftMessage message)
        {
            Sent.AddRange(IsFull ? [] : [message]);
            return !IsFull;
        }

        public void Close()
        {
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
