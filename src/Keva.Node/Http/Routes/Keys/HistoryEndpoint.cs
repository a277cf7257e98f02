using System.Text.Json;
using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Services.Access;
using Keva.Node.Services.Versions;
using Keva.Store;
using Keva.Store.Versions;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>Shows the versions of a key or a prefix, and returns a key to one of its versions.</summary>
internal sealed class HistoryEndpoint(KevaHttpOptions options)
{
    public const string Path = "/v1/storage/history";
    public const string RevertPath = "/v1/storage/revert";

    // A repetition would find other versions, so it would not be the same write.
    private static readonly KevaFailure NotRepeatable = new(
        KevaError.BadRequest, "A revert takes no Idempotency-Key. To make it safe to repeat, send If-Match. Nothing was done.");

    public IEnumerable<HttpRoute> Routes =>
        [new(Path, RouteAccess.Keys, ("GET", ReadAsync)), new(RevertPath, RouteAccess.Keys, ("POST", RevertAsync))];

    private static void Write(Utf8JsonWriter json, JsonBody body, KeyVersion version, bool withValue)
    {
        json.WriteStartObject();
        body.WriteKey("key"u8, version.Key);
        json.WriteNumber("revision"u8, version.Revision);
        json.WriteString("change"u8, version.Kind switch
        {
            KeyChangeKind.Set => "set",
            KeyChangeKind.Deleted => "deleted",
            _ => "expired",
        });
        if (version.Time != 0)
        {
            json.WriteString("time"u8, DateTimeOffset.FromUnixTimeMilliseconds(version.Time).UtcDateTime);
        }

        if (version.Author is { } author)
        {
            json.WriteString("author"u8, author);
        }

        if (version.LacksValue)
        {
            json.WriteBoolean("too_large"u8, true);
        }
        else if (version.Kind == KeyChangeKind.Set)
        {
            json.WriteNumber("size"u8, version.Value.Length);
            if (withValue)
            {
                body.WriteStoredValue(version.Value);
            }
        }

        json.WriteEndObject();
    }

    /// <summary>Whether a revert's preconditions hold. For a deleted key, If-Match may name the revision of the deletion.</summary>
    private static bool MeetsPreconditions(HistoryPage page, KeyPreconditions? preconditions)
    {
        if (preconditions is null || preconditions.AreMetBy(page.Current))
        {
            return true;
        }

        return page.DeletedAt is { } deletion && preconditions.Names(deletion);
    }

    private async ValueTask<KevaFailure?> ReadAsync(HttpExchange exchange)
    {
        if (!HistoryParameters.TryParse(exchange.Target.Query, options.MaxKeyBytes, isRevert: false, out var given, out var failure))
        {
            return failure;
        }

        var page = await exchange.Services.History.ReadAsync(given.Query);
        if (page.Error is not null)
        {
            return page.Error;
        }

        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoStore;
        var json = exchange.StartJson();
        json.WriteStartObject();
        json.WriteNumber("revision"u8, page.StoreRevision);
        if (!given.Query.IsPrefix)
        {
            json.WriteNumber("current"u8, page.Current);
        }

        if (page.DeletedAt is { } deletion)
        {
            json.WriteNumber("deletion"u8, deletion);
        }

        if (page.Previous is { } previous)
        {
            json.WriteNumber("previous"u8, previous);
        }

        json.WriteStartArray("versions"u8);
        foreach (var version in page.Versions)
        {
            Write(json, exchange.Body, version, given.WithValues);
        }

        json.WriteEndArray();
        json.WriteBoolean("more"u8, page.HasMore);
        if (page.HasMore)
        {
            json.WriteString("next"u8, HistoryParameters.CursorAfter(page.Versions[^1]));
        }

        json.WriteEndObject();
        await exchange.SendReadJsonAsync();
        return null;
    }

    private async ValueTask<KevaFailure?> RevertAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        var headers = exchange.RequestHeaders;
        if (!HistoryParameters.TryParse(exchange.Target.Query, options.MaxKeyBytes, isRevert: true, out var given, out var failure))
        {
            return failure;
        }

        var key = given.Query.Key;
        failure = KeyPreconditions.TryRead(headers, out var preconditions) ?? WritePreconditions.CheckOthers(headers);
        if (failure is not null)
        {
            return failure;
        }

        if (headers.ContainsKey(KevaHeaders.IdempotencyKey))
        {
            return NotRepeatable;
        }

        if (exchange.Token is { } token && MissingRight.ForKey(token, key.Span, isWrite: true) is { } missingRight)
        {
            return missingRight;
        }

        var (target, outcome) = await exchange.Services.History.RevertAsync(
            key,
            given.Query.Revision,
            page => MeetsPreconditions(page, preconditions),
            exchange.Services.Routing);
        if (outcome.Error is null)
        {
            exchange.SetRevision(outcome.Revision);
            var reverted = new RevertedModel(outcome.Revision, target!.Revision, Deleted: target.Kind != KeyChangeKind.Set);
            await exchange.SendJsonAsync(reverted, ApiJson.Default.RevertedModel);
        }

        return outcome.Error;
    }
}
