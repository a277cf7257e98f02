using Akka.Actor;
using Keva.Api;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Routes.Cluster;

/// <summary>Serves <c>GET /v1/actors</c>, which lists the actors below <c>/user</c>, each parent before its children.</summary>
/// <param name="node">The node's top-level actor. If the node is embedded, the application's actors are its siblings.</param>
internal sealed class ActorsEndpoint(IActorRef node)
{
    // An application may have millions of sharded entities.
    private const int MaxActors = 10_000;

    public HttpRoute Route => new("/v1/actors", RouteAccess.Observers, ("GET", HandleAsync));

    private static IEnumerable<ActorRefWithCell> TreeOf(IActorRef actor) => actor is ActorRefWithCell parent
        ? parent.Children.Take(MaxActors).OrderBy(child => child.Path.Name, StringComparer.Ordinal).SelectMany(TreeOf).Prepend(parent)
        : [];

    private static ActorModel ToModel(ActorRefWithCell actor) =>
        new(actor.Path.ToStringWithoutAddress(), actor.Underlying.Props.Type.Name, actor.Underlying.NumberOfMessages);

    private async ValueTask HandleAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } refusal)
        {
            await exchange.SendErrorAsync(refusal);
            return;
        }

        var actors = TreeOf(((IInternalActorRef)node).Parent).Take(MaxActors + 1).ToArray();
        var answer = new ActorsModel([.. actors.Take(MaxActors).Select(ToModel)], More: actors.Length > MaxActors);
        await exchange.SendJsonAsync(answer, ApiJson.Default.ActorsModel);
    }
}
