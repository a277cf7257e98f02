using Akka.Actor;
using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Placement.Replicas;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Routing;
using Keva.Node.Security;
using Keva.Store.Spaces;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Placement;

/// <summary>
/// Serves <c>/v1/spaces</c>. GET lists the spaces. On a path such as <c>/v1/spaces/cache/</c>, PUT creates the space with that prefix,
/// DELETE deletes the space and its keys, and POST moves one of its replicas, cancels a move, or rebuilds the space.
/// </summary>
internal sealed class SpacesEndpoint(SpaceDirectory directory, ClusterViewHolder views, SpaceOperations operations, SpaceRecovery recovery)
{
    private const string Path = "/v1/spaces";

    /// <summary>How long a request for the list of spaces waits for the members of a space.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private static readonly SpaceStatus UnreachableStatus =
        SpaceStatus.Unknown(new KevaFailure(KevaError.NotReady, "No member of the space answers."));

    private static readonly string[] CreateParameters = ["force", "move-keys", "replicas"];

    private static readonly JsonBodyRules BodyRules = new(4096)
    {
        Usage = """The body is {"move":{"from":"host1","to":"host4"}} with the names of two members, {"cancel_move":true}, """
        + """or {"rebuild":{"nodes_are_stopped":false}}.""",
    };

    private HttpRoute? itemRoute;

    public IEnumerable<HttpRoute> Routes =>
    [
        new(Path, RouteAccess.Clients, ("GET", ListAsync)),
        itemRoute ??= new HttpRoute(
            Path + "/{prefix}", RouteAccess.Operators, ("PUT", CreateAsync), ("POST", ChangeAsync), ("DELETE", DeleteAsync)),
    ];

    private async ValueTask<KevaFailure?> ListAsync(HttpExchange exchange)
    {
        var waits = exchange.Target.Query is "caught-up=true";
        if ((waits ? GroupRights.CheckMayWait(exchange) : ReadParameters.RefuseAny(exchange.Target.Query)) is { } refusal)
        {
            return refusal;
        }

        if (waits)
        {
            await operations.Barrier.WaitAsync(directory.Table.All.Select(space => space.Name));
        }

        var all = directory.Table.All;
        var spaces = all.Where(space => MaySee(exchange.Token, space)).ToArray();
        var states = await Task.WhenAll(spaces.Select(StatusOfAsync));
        var models = spaces.Zip(states, (space, status) => ToModel(space, status, showsSize: MaySeeSize(exchange.Token, space)));
        await exchange.SendJsonAsync(new SpacesModel([.. models], Hidden: all.Length - spaces.Length), ApiJson.Default.SpacesModel);
        return null;
    }

    // The name and the size of a space say something about its keys.
    private static bool MaySee(AccessToken? token, Space space) => MaySeeSize(token, space) || token!.Rights.MayReadAnyBelow(space.Prefix);

    private static bool MaySeeSize(AccessToken? token, Space space) =>
        token is null || token.Rights.MayObserve || token.Rights.MayReadAllBelow(space.Prefix.Span);

    private async ValueTask<KevaFailure?> CreateAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        if (!UrlParameters.TryParse(exchange.Target.Query, CreateParameters, out var given, out var refusal))
        {
            return refusal;
        }

        var force = given.Last("force");
        var moveKeys = given.Last("move-keys");
        var replicas = given.Last("replicas");
        if ((force, moveKeys, replicas) is not (null or "true" or "false", null or "true" or "false", null or "3" or "5"))
        {
            return new KevaFailure(KevaError.BadRequest, "'force' and 'move-keys' are true or false, and 'replicas' is 3 or 5.");
        }

        if (moveKeys == "true" && GroupRights.CheckMayMoveKeys(exchange) is { } forbidden)
        {
            return forbidden;
        }

        var count = replicas == "5" ? Space.ManyReplicas : Space.DefaultReplicas;
        return await AnswerAsync(
            exchange, prefix => operations.CreateAsync(prefix, force == "true", moveKeys == "true", count), takesParameters: true);
    }

    private async ValueTask<KevaFailure?> ChangeAsync(HttpExchange exchange)
    {
        var request = await JsonRequest.ReadAsync(exchange, BodyRules);
        var move = request.Object("move");
        var cancels = request.Flag("cancel_move");
        var rebuild = request.Object("rebuild");
        var from = move?.RequiredText("from");
        var to = move?.RequiredText("to");
        var nodesAreStopped = rebuild?.Flag("nodes_are_stopped");
        var mayBeEmpty = rebuild?.Flag("empty") == true;
        request.Require(new[] { move is not null, cancels, rebuild is not null }.Count(true) == 1, "The body must ask for one change.");
        return FindPrefix(exchange, takesParameters: false, out var prefix) ?? request.Failure ?? await (nodesAreStopped is { } areStopped
            ? RebuildAsync(exchange, prefix!, areStopped, mayBeEmpty)
            : AnswerAsync(exchange, cancels ? operations.CancelMoveAsync : space => operations.MoveAsync(space, from!, to!)));
    }

    /// <param name="nodesAreStopped">Whether the operator confirms that the removed nodes are stopped. If not, nothing changes.</param>
    private async ValueTask<KevaFailure?> RebuildAsync(HttpExchange exchange, byte[] prefix, bool nodesAreStopped, bool mayBeEmpty)
    {
        var (lost, failure) = await recovery.RebuildAsync(prefix, isDryRun: !nodesAreStopped, mayBeEmpty);
        if (failure is null)
        {
            await exchange.SendJsonAsync(lost!.ToModel(isRebuilt: nodesAreStopped), ApiJson.Default.RebuildModel);
        }

        return failure;
    }

    private ValueTask<KevaFailure?> DeleteAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        var isForced = exchange.Target.Query is "force=true";
        return AnswerAsync(exchange, isForced ? operations.DeleteLostAsync : operations.DeleteAsync, takesParameters: isForced);
    }

    private KevaFailure? FindPrefix(HttpExchange exchange, bool takesParameters, out byte[]? prefix)
    {
        var refusal = takesParameters ? null : ReadParameters.RefuseAny(exchange.Target.Query);
        prefix = null;
        if (refusal is not null
            || !KeyDecoder.TryDecode(itemRoute!.ParameterIn(exchange.Target.Path), SpaceOperations.MaxPrefixBytes, out prefix, out refusal))
        {
            return refusal;
        }

        return GroupRights.CheckMayChange(exchange, prefix);
    }

    private async ValueTask<KevaFailure?> AnswerAsync(
        HttpExchange exchange, Func<byte[], Task<KevaFailure?>> operate, bool takesParameters = false)
    {
        var refusal = FindPrefix(exchange, takesParameters, out var prefix) ?? await operate(prefix!);
        if (refusal is not null)
        {
            return refusal;
        }

        if (directory.Table.All.FirstOrDefault(space => space.Prefix.Span.SequenceEqual(prefix)) is { } space)
        {
            var status = await StatusOfAsync(space);
            await exchange.SendJsonAsync(ToModel(space, status), ApiJson.Default.SpaceModel);
        }
        else
        {
            await exchange.SendStatusAsync(StatusCodes.Status204NoContent);
        }

        return null;
    }

    /// <summary>Only members of the space know its status. If no member answers in time, the returned status contains an error.</summary>
    private async Task<SpaceStatus> StatusOfAsync(Space space)
    {
        switch (directory.Find(space))
        {
            case { OwnStatus: { } own }:
                return own;
            case { Others: var remote }:
                try
                {
                    return await remote.Ask<SpaceStatus>(AskSpaceStatus.Instance, Timeout);
                }
                catch (AskTimeoutException)
                {
                    return UnreachableStatus;
                }

            default:
                return UnreachableStatus;
        }
    }

    private SpaceModel ToModel(Space space, SpaceStatus status, bool showsSize = true)
    {
        var health = SpaceHealthMonitor.Evaluate(space, directory.Table.RefillOf(space), status, views.Current);
        return SpaceModels.ToModel(space, showsSize ? health : health with { Keys = null, Bytes = null }, status.Error is null);
    }
}
