using Akka.Actor;
using Akka.Hosting;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Group;
using Keva.Node.Routing;

namespace Keva.Node.Membership.Removals;

/// <summary>
/// Starts a <see cref="RemovalActor"/> for each <see cref="RemoveMember"/>. A node that has loaded its data may always leave, but it
/// removes other members only once it has entered a cluster.
/// </summary>
internal sealed class RemovalStarterActor(ClusterViewHolder views, SpaceDirectory spaces, IActorRef gateway, Func<TimeSpan> now)
    : UntypedActor
{
    private readonly ActorRegistry actors = ActorRegistry.For(Context.System);

    // If a child actor fails, the whole node fails.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate, loggingEnabled: false);

    protected override void OnReceive(object received)
    {
        switch (received)
        {
            case RemoveMember request: Start(request, Sender); break;
            default: Unhandled(received); break;
        }
    }

    private void Start(RemoveMember request, IActorRef requester)
    {
        var membership = Find<MembershipActor>();
        var consensus = Find<RaftActor>();
        if (membership is null || (consensus is null && request.Name is not null))
        {
            requester.Tell(new RemovalEnded(NotInCluster.Failure));
            return;
        }

        var setup = new RemovalSetup(views, spaces, gateway, consensus ?? ActorRefs.Nobody, membership, now);
        Context.ActorOf(ActorProps.Create(() => new RemovalActor(setup, request, requester)));
    }

    private IActorRef? Find<T>() => actors.TryGet<T>(out var actor) ? actor : null;
}
