using Keva.Node.Backups.Copies;
using Keva.Node.Base;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Placement;

/// <summary>The routes for the reports of <c>keva backup follow</c>, and for <c>keva backup retire</c>.</summary>
internal sealed class FollowersEndpoint(FollowerRegistry followers)
{
    private const string ReportPath = "/v1/backup/reports/";
    private const string FollowerPath = "/v1/backup/followers/";
    private const int MaxProblemBytes = 500;

    private static readonly JsonBodyRules ReportRules = new(4096)
    {
        Usage = """The body is like {"cluster_id":"…","age_ms":1500,"max_age_seconds":120,"problem":"…"}.""",
    };

    public IEnumerable<HttpRoute> Routes =>
    [
        new(ReportPath + "{name}", RouteAccess.Backups, ("PUT", ReportAsync)),
        new(FollowerPath + "{name}", RouteAccess.Operators, ("DELETE", RetireAsync)),
    ];

    private static async ValueTask<KevaFailure?> ChangeAsync(HttpExchange exchange, string path, Func<string, Task<KevaFailure?>> change)
    {
        var name = exchange.Target.Path[path.Length..].ToString();
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } refusal)
        {
            return refusal;
        }

        if (NodeName.Validate(name) is not null)
        {
            return new KevaFailure(KevaError.BadRequest, $"The name must be {NodeName.Rule}.");
        }

        var failure = await change(name);
        if (failure is null)
        {
            await exchange.SendStatusAsync(StatusCodes.Status204NoContent);
        }

        return failure;
    }

    private async ValueTask<KevaFailure?> ReportAsync(HttpExchange exchange)
    {
        var body = await JsonRequest.ReadAsync(exchange, ReportRules);
        var cluster = body.RequiredText("cluster_id");
        var age = body.Number("age_ms", 0, int.MaxValue);
        var maxAge = body.Number("max_age_seconds", 1, int.MaxValue);
        var problem = body.Text("problem");
        body.Require(maxAge is not null, "The property 'max_age_seconds' is missing.");
        var isPrintable = problem is null || PrintableText.Validate(problem, "problem", MaxProblemBytes) is null;
        body.Require(isPrintable, "'problem' must be one short line.");
        if (body.Failure is { } mistake)
        {
            return mistake;
        }

        return await ChangeAsync(exchange, ReportPath, name => followers.ReportAsync(name, new(cluster, age, maxAge!.Value, problem)));
    }

    private ValueTask<KevaFailure?> RetireAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        return ChangeAsync(exchange, FollowerPath, followers.RetireAsync);
    }
}
