using Keva.Node.Gateway;
using Keva.Node.Http.Server;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Requests;

/// <summary>Checks the <c>Content-Type</c> of a request.</summary>
internal static class JsonMediaType
{
    private static readonly KevaFailure WrongType = new(
        KevaError.UnsupportedMediaType,
        "The body must be JSON: send Content-Type: application/json, or none.");

    /// <summary>Returns an error if the type is not JSON; otherwise null.</summary>
    public static KevaFailure? Check(IHeaderDictionary headers) =>
        headers.ContentType.Count == 0 || IsJson(headers.ContentType.ToString()) ? null : WrongType;

    /// <summary>
    /// The content type of HTML forms is accepted too, because <c>curl -d '{…}'</c> sends that type by default. The body must still be
    /// JSON, and <see cref="CrossOriginGuard"/> refuses actual forms that are posted from other sites.
    /// </summary>
    private static bool IsJson(string contentType)
    {
        var parameters = contentType.IndexOf(';', StringComparison.Ordinal);
        var mediaType = (parameters < 0 ? contentType.AsSpan() : contentType.AsSpan(0, parameters)).Trim();
        return mediaType.Equals("application/json", StringComparison.OrdinalIgnoreCase)
            || mediaType.Equals("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase);
    }
}
