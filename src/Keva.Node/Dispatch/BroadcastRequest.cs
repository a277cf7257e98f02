using Akka.Actor;

namespace Keva.Node.Dispatch;

/// <summary>
/// Passes a request on to several actors, and answers it when all of them have answered. Only the actor that owns this object may use it.
/// </summary>
/// <param name="answer">The answer to the request.</param>
internal sealed class BroadcastRequest(object answer)
{
    private readonly HashSet<ActorPath> awaited = [];
    private IActorRef requester = ActorRefs.Nobody;

    public void Begin(object request, IActorRef sender, IReadOnlyCollection<IActorRef> actors)
    {
        awaited.Clear();
        requester = sender;
        foreach (var actor in actors)
        {
            awaited.Add(actor.Path);
            actor.Tell(request);
        }

        AnswerIfComplete();
    }

    /// <summary>Counts the answer of an actor that was asked, or of its child. Ignores repeated answers, and other actors.</summary>
    public void OnAnswer(IActorRef sender)
    {
        if (awaited.Remove(sender.Path) || awaited.Remove(sender.Path.Parent))
        {
            AnswerIfComplete();
        }
    }

    private void AnswerIfComplete()
    {
        if (awaited.Count == 0)
        {
            requester.Tell(answer);
        }
    }
}
