using System.Text.Json;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>Writes a page of keys as JSON.</summary>
internal static class KeysJson
{
    /// <summary>Gets the page from the store and sends it to the client.</summary>
    public static async ValueTask SendAsync(HttpExchange exchange, KeyRange range, ReadConsistency consistency)
    {
        var outcome = await exchange.Store.ListAsync(range, consistency);
        if (outcome.Error is { } error)
        {
            await exchange.SendErrorAsync(error);
            return;
        }

        ReadHeaders.Add(exchange, outcome);
        Write(exchange.StartJson(), exchange.Body, range, outcome, exchange.Services.Clock);
        await exchange.SendReadJsonAsync();
    }

    private static void Write(Utf8JsonWriter json, JsonBody body, KeyRange range, ListOutcome outcome, TimeProvider clock)
    {
        json.WriteStartObject();
        json.WriteNumber("revision"u8, outcome.StoreRevision);
        if (outcome.IsKept)
        {
            json.WriteBoolean("kept"u8, true);
        }

        if (outcome.Count is { } count)
        {
            json.WriteNumber("count"u8, count);
        }

        json.WriteStartArray("keys"u8);
        foreach (var key in outcome.Keys)
        {
            Write(json, body, key, range.WithValues, clock);
        }

        json.WriteEndArray();
        if (!range.Delimiter.IsEmpty)
        {
            json.WriteStartArray("prefixes"u8);
            foreach (var prefix in outcome.Prefixes)
            {
                json.WriteStringValue(prefix.Span);
            }

            json.WriteEndArray();
        }

        if (outcome.Skipped.Count > 0)
        {
            json.WriteStartArray("skipped"u8);
            foreach (var group in outcome.Skipped)
            {
                json.WriteStringValue(group);
            }

            json.WriteEndArray();
        }

        json.WriteBoolean("more"u8, outcome.Next is not null);
        if (outcome.Next is { } next)
        {
            body.WriteKey("next"u8, next);
        }

        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, JsonBody body, in ListedKey key, bool withValue, TimeProvider clock)
    {
        json.WriteStartObject();
        body.WriteKey("key"u8, key.Key);
        json.WriteNumber("revision"u8, key.ModRevision);
        json.WriteNumber("created"u8, key.CreateRevision);
        json.WriteNumber("version"u8, key.Version);
        json.WriteNumber("size"u8, key.ValueLength);
        if (key.EndsAt is { } end)
        {
            json.WriteNumber("ttl"u8, ReadHeaders.SecondsUntil(end, clock));
        }

        if (key.IsOfSession)
        {
            json.WriteBoolean("session"u8, true);
        }

        if (withValue)
        {
            body.WriteStoredValue(key.Value);
        }

        json.WriteEndObject();
    }
}
