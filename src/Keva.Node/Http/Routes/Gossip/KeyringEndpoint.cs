using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Routes.Gossip;

/// <summary><c>POST /v1/keys</c>: changes or lists the keys with which all nodes encrypt gossip. Keys are never logged.</summary>
internal sealed class KeyringEndpoint(IGossipService gossip)
{
    public async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        var request = await JsonRequest.ReadAsync(exchange, GossipBody.BodyRules);
        var operation = request.RequiredText("operation");
        var key = request.Base64("key");
        var failure = request.Failure ?? Validate(operation, key);
        if (failure is not null)
        {
            return failure;
        }

        var result = await (operation switch
        {
            "install" => gossip.InstallKeyAsync(key, exchange.Aborted),
            "use" => gossip.UseKeyAsync(key, exchange.Aborted),
            "remove" => gossip.RemoveKeyAsync(key, exchange.Aborted),
            _ => gossip.ListKeysAsync(exchange.Aborted),
        });
        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoStore;
        var isList = operation == "list";
        var answer = new KeyringModel(
            result.Nodes, result.Answers, result.Failures, isList ? result.Keys : null, isList ? result.PrimaryKeys : null);
        await exchange.SendJsonAsync(answer, ApiJson.Default.KeyringModel);
        return null;
    }

    private static KevaFailure? Validate(string operation, byte[]? key) => operation switch
    {
        "list" when key is null => null,
        "list" => new KevaFailure(KevaError.BadRequest, "A list takes no 'key'."),
        "install" or "use" or "remove" when key is { Length: 16 or 24 or 32 } => null,
        "install" or "use" or "remove" =>
            new KevaFailure(KevaError.BadRequest, "The property 'key' must be 16, 24 or 32 bytes in base 64."),
        _ => new KevaFailure(KevaError.BadRequest, "The property 'operation' is one of install, use, remove and list."),
    };
}
