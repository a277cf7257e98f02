using System.IO.Pipelines;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Routes.Gossip;

/// <summary>A body of JSON objects, one per line. Each object is sent as soon as it is written.</summary>
internal sealed class JsonLines<T>(HttpExchange exchange, JsonTypeInfo<T> type)
{
    private PipeWriter? body;

    /// <summary>Writes an object. The first call starts the body.</summary>
    public async ValueTask WriteAsync(T line)
    {
        body ??= exchange.StartStream(KevaHeaders.JsonLines);
        JsonSerializer.Serialize(exchange.StartJson(), line, type);
        await exchange.WriteJsonLineAsync(body);
    }
}
