using System.Globalization;

namespace Keva.Client.Requests;

/// <summary>
/// Checks that the headers leave no doubt about an answer's body. A value has no structure, so nothing else would reveal a wrong one.
/// </summary>
internal static class AnswerFraming
{
    /// <summary>Returns null if the body can be trusted.</summary>
    public static string? FindProblem(HttpResponseMessage response)
    {
        // No node answers this client with a redirect, or with a part of a value.
        if ((int)response.StatusCode is 206 or (>= 300 and < 400 and not 304))
        {
            return $"the answer has the status {response.StatusCode}";
        }

        var content = response.Content.Headers.NonValidated;
        var hasLength = content.TryGetValues("Content-Length", out var length);

        // SocketsHttpHandler ignores such a length, and reads until the connection ends. A broken connection would then cut a value short.
        if (hasLength && !long.TryParse(length.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out _))
        {
            return "the length of the answer is not a number";
        }

        if (response.Headers.NonValidated.TryGetValues("Transfer-Encoding", out var transfer)
            && (hasLength || !string.Equals(transfer.ToString(), "chunked", StringComparison.OrdinalIgnoreCase)))
        {
            return "it is not clear where the answer ends";
        }

        // A handler that decompresses the body removes this header.
        if (content.TryGetValues("Content-Encoding", out var encoding)
            && !string.Equals(encoding.ToString(), "identity", StringComparison.OrdinalIgnoreCase))
        {
            return "the answer is compressed";
        }

        return null;
    }
}
