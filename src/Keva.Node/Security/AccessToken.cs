using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Keva.Node.Gateway;
using Keva.Store;

namespace Keva.Node.Security;

/// <summary>A token as the cluster stores it. The cluster stores only a hash of the token's secret.</summary>
/// <param name="Name">The name, for people and logs.</param>
/// <param name="Hash">The hash of the secret (<see cref="TokenSecret.HashOf"/>).</param>
/// <param name="ExpiresAt">When the token expires; null if it is valid until it is revoked.</param>
/// <param name="CreatedBy">The name of the token that created this one; null for the first token.</param>
internal sealed record AccessToken(
    string Name, string Hash, AccessRights Rights, DateTimeOffset CreatedAt, string? CreatedBy, DateTimeOffset? ExpiresAt)
{
    private readonly CancellationTokenSource revocation = new();

    /// <summary>
    /// Whether this object stands for all requests without a token. That object is recognized by its empty hash, not by its name.
    /// </summary>
    public bool IsAnonymous => Hash.Length == 0;

    /// <summary>Cancelled when the token is revoked or expires. Streams that were opened with the token must end then.</summary>
    public CancellationToken Revoked => revocation.Token;

    /// <summary>The object that stands for all requests without a token.</summary>
    public static AccessToken Anonymous(AccessRights rights, DateTimeOffset createdAt, string? createdBy) =>
        new(Name: "", Hash: "", rights, createdAt, createdBy, ExpiresAt: null);

    /// <summary>
    /// Reads the record of a token. Returns null if this release does not understand the record; requests with such a token are refused.
    /// </summary>
    public static AccessToken? Read(in ListedKey record)
    {
        if (record.Value.IsEmpty)
        {
            return null;
        }

        try
        {
            // The record with an empty name stands for requests without a token, and must have no hash. Every other record must have a
            // hash.
            var name = Encoding.UTF8.GetString(record.Key.Span[SystemKeys.Tokens.Length..]);
            if (JsonSerializer.Deserialize(record.Value.Span, TokenJson.Default.TokenRecord) is not { Allow: { } allow } kept
                || Array.Exists(allow, right => right is null)
                || (name.Length == 0 ? kept.Hash is not null : string.IsNullOrEmpty(kept.Hash)))
            {
                return null;
            }

            var created = DateTimeOffset.FromUnixTimeMilliseconds(kept.Created);
            return new AccessToken(name, kept.Hash ?? "", new AccessRights(allow), created, kept.By, record.EndsAt);
        }
        catch (Exception exception) when (exception is JsonException or ArgumentOutOfRangeException)
        {
            return null;
        }
    }

    /// <summary>
    /// Serializes the token into the value of its record. The value does not contain the token's expiry time, because the record itself
    /// expires at that time.
    /// </summary>
    public byte[] Write() => JsonSerializer.SerializeToUtf8Bytes(
        new TokenRecord(IsAnonymous ? null : Hash, [.. Rights.Texts], CreatedAt.ToUnixTimeMilliseconds(), CreatedBy),
        TokenJson.Default.TokenRecord);

    /// <summary>Ends all streams that were opened with this token.</summary>
    public void Revoke() => _ = revocation.CancelAsync();
}

/// <summary>The value of a token's record, as JSON. Later releases must be able to read it, and may add fields.</summary>
internal sealed record TokenRecord(
    [property: JsonPropertyName("hash")] string? Hash,
    [property: JsonPropertyName("allow")] string[]? Allow,
    [property: JsonPropertyName("created")] long Created,
    [property: JsonPropertyName("by")] string? By);

[JsonSerializable(typeof(TokenRecord))]
internal sealed partial class TokenJson : JsonSerializerContext;
