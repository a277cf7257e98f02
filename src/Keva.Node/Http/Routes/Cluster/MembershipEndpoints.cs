using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Membership.Removals;

namespace Keva.Node.Http.Routes.Cluster;

/// <summary>
/// Serves <c>POST /v1/cluster/leave|remove|down|transfer|step-down</c>, which change the members or the leaders. The body is a JSON object
/// or empty. Unknown fields are refused.
/// </summary>
internal sealed class MembershipEndpoints(IClusterOperations cluster)
{
    // Scripts send these requests with any media type.
    private static readonly JsonBodyRules BodyRules = new(4_096)
    {
        MayBeEmpty = true,
        AcceptsAnyMediaType = true,
        Usage = """The body must be a JSON object such as {"member":"host2"}, or nothing.""",
    };

    public IEnumerable<HttpRoute> Routes =>
    [
        CreateRoute("/v1/cluster/leave", ["force", "cancel"], LeaveAsync),
        CreateRoute("/v1/cluster/remove", ["member", "force", "cancel", "drain"], request => RemoveAsync(request, onlyIfFailed: false)),
        CreateRoute("/v1/cluster/down", ["member", "force", "abandon_spaces"], request => RemoveAsync(request, onlyIfFailed: true)),
        CreateRoute("/v1/cluster/transfer", ["member"], async request => new RemovalEnded(await cluster.TransferAsync(request.Member))),
        CreateRoute("/v1/cluster/step-down", ["cancel"], async request => new RemovalEnded(await cluster.StepDownAsync(request.Cancel))),
    ];

    private static HttpRoute CreateRoute(string path, string[] fields, Func<MemberChangeRequest, Task<RemovalEnded>> execute) =>
        new(path, RouteAccess.Operators, ("POST", exchange => HandleAsync(exchange, fields, execute)));

    private static async ValueTask<KevaFailure?> HandleAsync(
        HttpExchange exchange, string[] fields, Func<MemberChangeRequest, Task<RemovalEnded>> execute)
    {
        var body = await JsonRequest.ReadAsync(exchange, BodyRules);
        var request = new MemberChangeRequest(
            fields.Contains("member") ? body.Text("member") : null,
            fields.Contains("force") && body.Flag("force"),
            fields.Contains("abandon_spaces") && body.Flag("abandon_spaces"),
            fields.Contains("cancel") && body.Flag("cancel"),
            fields.Contains("drain") && body.Flag("drain"));
        var ended = body.Failure is { } bodyFailure ? new RemovalEnded(bodyFailure) : await execute(request);
        var failure = ended.Failure;
        var spacesAtStake = ended.SpacesAtStake;

        if (failure is not null)
        {
            return failure;
        }

        var answer = new MemberChangeModel(Done: true, spacesAtStake.Count > 0 ? spacesAtStake : null);
        await exchange.SendJsonAsync(answer, ApiJson.Default.MemberChangeModel);
        return null;
    }

    private async Task<RemovalEnded> LeaveAsync(MemberChangeRequest request) => request.Cancel
        ? await cluster.RemoveAsync(new RemoveMember(Name: null, OnlyIfFailed: false, Force: false) { Cancels = true })
        : new RemovalEnded(await cluster.LeaveAsync(request.Force));

    private Task<RemovalEnded> RemoveAsync(MemberChangeRequest request, bool onlyIfFailed) => request.Member is { } member
        ? cluster.RemoveAsync(new RemoveMember(member, onlyIfFailed, request.Force)
        {
            AbandonsSpaces = request.AbandonSpaces,
            Cancels = request.Cancel,
            OnlyDrains = request.Drain,
        })
        : Task.FromResult(new RemovalEnded(new KevaFailure(KevaError.BadRequest, "The request names no 'member'.")));
}
