using Akka.Actor;
using Keva.Node.Configuration;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;
using Keva.Node.Group.Requests;
using Keva.Node.Platform.Memory;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Node.Service.Keys;

namespace Keva.Node.Service;

/// <summary>
/// Assembles the one path that all clients' requests take, whether they come over HTTP, from an embedding application, or from the
/// simulator: first the rules and limits, then the router, then the gateway of a Raft group or the forwarder.
/// </summary>
/// <param name="Gateway">The gateway of group 0.</param>
/// <param name="AnswerTimeout">How long a request waits for an actor, which normally answers within its own timeout.</param>
internal sealed record ServiceLayer(
    NodeSettings Settings,
    IActorRef Gateway,
    ClusterViewHolder Views,
    SpaceDirectory Spaces,
    SpaceReadiness Readiness,
    WatchBacklog Backlog,
    TimeSpan AnswerTimeout,
    TimeProvider Clock)
{
    public ClusterUpgrade Upgrade { get; } = new(new KeyValueService(Gateway, Views, AnswerTimeout), Clock);

    /// <inheritdoc cref="KeyRouter.Statistics"/>
    public GatewayStatistics Statistics { get; init; } = new();

    private RequestRules Rules { get; } = new(Settings.Store.MaxKeyBytes, Settings.Store.MaxValueBytes);

    public RangeStore OpenRanges() =>
        new(new KeyValueService(Gateway, Views, AnswerTimeout) { Backlog = Backlog }, Rules, () => Spaces.Table);

    /// <summary>The Raft groups one by one, past the rules and the router. Only for the node's own work.</summary>
    public GroupStores OpenGroups() => new(
        new KeyValueService(Gateway, Views, AnswerTimeout),
        Spaces,
        Settings.Http.LeaderWait,
        Clock,
        space => new KeyValueService(space.Gateway, space.Views, AnswerTimeout));

    /// <param name="requests">See <see cref="KeyValueService"/>.</param>
    public CheckedStore Open(RequestsUnderWay? requests)
    {
        var router = new KeyRouter(
            new KeyValueService(Gateway, Views, AnswerTimeout, requests) { Backlog = Backlog },
            Spaces,
            Readiness,
            Settings.Http.LeaderWait,
            Clock,
            space => new KeyValueService(space.Gateway, space.Views, AnswerTimeout, requests)
            {
                Backlog = Backlog,
                MaxUnread = space.Replica is null ? RemoteWatchesActor.MaxUnread : KeyValueService.DefaultMaxUnread,
            })
        {
            Statistics = Statistics,
        };
        return new CheckedStore(router, Rules) { Upgrade = Upgrade };
    }
}
