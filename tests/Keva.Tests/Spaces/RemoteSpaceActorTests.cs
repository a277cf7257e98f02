using System.Collections.Concurrent;
using Akka.Actor;
using Keva.Node.Consensus;
using Keva.Node.Gateway;
using Keva.Node.Remoting;
using Keva.Node.Spaces;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store.Commands;
using Keva.Tests.Dispatch;

namespace Keva.Tests.Spaces;

/// <summary>A node without a replica of a space passes the requests of clients on to the members.</summary>
public sealed class RemoteSpaceActorTests : IDisposable
{
    private readonly NodeActors actors = new();

    public void Dispose() => actors.Dispose();

    [Fact]
    public async Task After_a_member_that_hangs_has_failed_one_request_other_members_get_the_next_ones()
    {
        var (hung, healthy) = (new NodeId(2), new NodeId(3));
        var space = RemoteSpace.Start(actors.System, requestTimeout: TimeSpan.FromMilliseconds(500));
        var network = actors.Puppet((me, message) =>
        {
            // The connection to a hung process stays open for ever.
            if (message is SendToPeer { Message: ClientRequest request } sent && sent.To != hung)
            {
                var answer = new ReadOutcome(null, Found: false, default, 0, 9, ReadConsistency.Linearizable, null);
                me.From.Tell(
                    new PeerMessageReceived(sent.To, new ClientAnswer(request.Number, SpaceRequests.EncodeAnswer(answer, default))));
            }
        });
        RemoteSpace.Connect(space, network, [hung, healthy]);

        Assert.Equal(KevaError.NotReady, (await ReadAsync(space)).Error?.Error);
        Assert.Equal(9, (await ReadAsync(space)).StoreRevision);
    }

    [Fact]
    public async Task A_read_that_a_member_does_not_answer_goes_to_the_next_member_but_a_write_does_not()
    {
        var (silent, healthy) = (new NodeId(2), new NodeId(3));
        var space = RemoteSpace.Start(actors.System, NodeActors.Deadline);
        var passedOn = new ConcurrentQueue<object?>();
        var network = actors.Puppet((me, message) =>
        {
            if (message is SendToPeer { Message: ClientRequest request } sent && sent.To == healthy)
            {
                passedOn.Enqueue(SpaceRequests.Decode(request.Content));
                me.From.Tell(new PeerMessageReceived(healthy, AnswerTo(request.Number, revision: 9)));
            }
        });
        RemoteSpace.Connect(space, network, [silent, healthy]);

        space.Tell(new ClientWrite(new SetCommand("s/1"u8.ToArray(), "v"u8.ToArray()), WriteRouting.Forward));

        Assert.Equal(9, (await ReadAsync(space)).StoreRevision);
        Assert.IsType<ClientRead>(Assert.Single(passedOn));
    }

    [Fact]
    public async Task An_answer_that_comes_only_after_a_restart_is_not_taken_for_that_to_another_request()
    {
        var member = new NodeId(2);
        var late = new TaskCompletionSource<long>();
        var before = RemoteSpace.Start(actors.System, TimeSpan.FromMilliseconds(100), session: 0x1234_5678_9ABC_DEF0);
        RemoteSpace.Connect(before, actors.Puppet((_, message) => late.TrySetResult(NumberOf(message))), [member]);
        _ = ReadAsync(before);
        var oldNumber = await late.Task;

        var after = RemoteSpace.Start(actors.System, NodeActors.Deadline, session: 0x0FED_CBA9_8765_4321);
        var network = actors.Puppet((me, message) =>
        {
            me.From.Tell(new PeerMessageReceived(member, AnswerTo(oldNumber, revision: 1)));
            me.From.Tell(new PeerMessageReceived(member, AnswerTo(NumberOf(message), revision: 2)));
        });
        RemoteSpace.Connect(after, network, [member]);

        Assert.Equal(2, (await ReadAsync(after)).StoreRevision);
    }

    private static long NumberOf(object message) => ((ClientRequest)((SendToPeer)message).Message).Number;

    private static ClientAnswer AnswerTo(long request, long revision) => new(
        request,
        SpaceRequests.EncodeAnswer(new ReadOutcome(null, Found: false, default, 0, revision, ReadConsistency.Linearizable, null), default));

    private static Task<ReadOutcome> ReadAsync(IActorRef space) =>
        space.Ask<ReadOutcome>(new ClientRead("s/1"u8.ToArray(), ReadConsistency.Linearizable), NodeActors.Deadline);
}
