using Akka.Actor;
using Keva.Node.Dispatch;

namespace Keva.Tests.Node.Dispatch;

public sealed class BroadcastRequestTests : IDisposable
{
    private readonly NodeActors actors = new();

    public void Dispose() => actors.Dispose();

    [Fact]
    public void The_requester_gets_one_reply_after_all_recipients_have_answered()
    {
        var (first, second, outsider) = (Silent(), Silent(), Silent());
        var requester = new Recorder(outsider.Path / "requester");
        var request = new BroadcastRequest("done");
        request.Begin("stop", requester, [first, second]);

        request.OnAnswer(new Recorder(first.Path / "raft"));
        request.OnAnswer(first);
        request.OnAnswer(outsider);
        Assert.Empty(requester.Messages);

        request.OnAnswer(second);
        request.OnAnswer(new Recorder(second.Path / "raft"));
        Assert.Equal(["done"], requester.Messages);
    }

    [Fact]
    public void A_request_to_an_empty_list_of_actors_is_answered_immediately_and_only_once()
    {
        var outsider = Silent();
        var requester = new Recorder(outsider.Path / "requester");
        var request = new BroadcastRequest("done");

        request.OnAnswer(outsider);
        request.Begin("stop", requester, []);
        request.OnAnswer(outsider);

        Assert.Equal(["done"], requester.Messages);
    }

    private IActorRef Silent() => actors.Spawn((_, _) => { });

    /// <summary>Stands in for the actor with a given path, and records the messages that it receives.</summary>
    private sealed class Recorder(ActorPath path) : MinimalActorRef
    {
        public List<object> Messages { get; } = [];

        public override ActorPath Path => path;

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender) => Messages.Add(message);
    }
}
