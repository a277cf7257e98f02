using System.Text;
using System.Text.Json;
using Keva.Node.Base;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Cluster;

/// <summary>
/// <c>GET /openapi.json</c>: describes all paths in OpenAPI format. The file <c>openapi.json</c> in this folder is written by hand.
/// Tests compare it with what a node really serves.
/// </summary>
internal sealed class OpenApiEndpoint
{
    private const string ResourceName = "Keva.Node.Gateway.Http.openapi.json";

    /// <summary>The placeholder for the version in openapi.json.</summary>
    private const string VersionPlaceholder = "{{version}}";

    private readonly ReadOnlyMemory<byte> document = Load();

    public HttpRoute Route => new("/openapi.json", RouteAccess.Anyone, ("GET", HandleAsync));

    private ValueTask HandleAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } failure)
        {
            return exchange.SendErrorAsync(failure);
        }

        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoCache;
        return exchange.SendAsync(StatusCodes.Status200OK, KevaHeaders.Json, document);
    }

    private static byte[] Load()
    {
        using var stream = typeof(OpenApiEndpoint).Assembly.GetManifestResourceStream(ResourceName)!;
        using var reader = new StreamReader(stream, Encoding.UTF8);
        var version = JsonEncodedText.Encode(NodeVersion.Text).ToString();
        return Encoding.UTF8.GetBytes(reader.ReadToEnd().Replace(VersionPlaceholder, version, StringComparison.Ordinal));
    }
}
