using Keva.Node.Gateway;
using Keva.Node.Http.Routes.Keys;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Requests;

/// <summary>
/// Refuses writes with an unsupported header that would change the meaning of the write. If Keva ignored such a header, it could skip a
/// condition, store a partial value (<c>Content-Range</c>) as the whole value, or store compressed bytes as the value.
/// </summary>
internal static class WritePreconditions
{
    private static readonly KevaFailure Unsupported = new(
        KevaError.BadRequest,
        "This request takes no If-Match or If-None-Match: only PUT and DELETE /v1/storage/key/… do. "
        + "POST /v1/storage/txn has conditions of its own. Nothing was done.");

    private static readonly KevaFailure ByTime = new(
        KevaError.BadRequest,
        "Keys have revisions, but no times: use If-Match instead of If-Unmodified-Since; nothing was done.");

    private static readonly KevaFailure Partial = new(
        KevaError.BadRequest,
        "A part of a value (Content-Range) cannot be written; nothing was done.");

    private static readonly KevaFailure Encoded = new(
        KevaError.UnsupportedMediaType,
        "The node does not decode a body with a Content-Encoding; send the value without any encoding.");

    /// <summary>Checks the headers of a write whose endpoint supports neither <c>If-Match</c> nor <c>If-None-Match</c>.</summary>
    public static KevaFailure? Check(IHeaderDictionary headers) =>
        headers.IfMatch.Count > 0 || headers.IfNoneMatch.Count > 0 ? Unsupported : CheckOthers(headers);

    /// <summary>
    /// Checks the headers of a single-key write, except <c>If-Match</c> and <c>If-None-Match</c>. <see cref="KeyPreconditions"/> handles
    /// those two.
    /// </summary>
    public static KevaFailure? CheckOthers(IHeaderDictionary headers)
    {
        if (headers.IfUnmodifiedSince.Count > 0)
        {
            return ByTime;
        }

        if (headers.ContentRange.Count > 0)
        {
            return Partial;
        }

        var encoding = headers.ContentEncoding;
        return encoding.Count == 0 || string.Equals(encoding.ToString(), "identity", StringComparison.OrdinalIgnoreCase)
            ? null
            : Encoded;
    }
}
