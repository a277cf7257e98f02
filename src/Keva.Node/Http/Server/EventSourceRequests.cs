using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Server;

/// <summary>Recognizes a browser's <c>EventSource</c> (HTML Living Standard §9.2), which can set no header of its own.</summary>
internal static class EventSourceRequests
{
    /// <remarks>
    /// <c>Accept</c> alone is not enough: scripts and generated clients send it, too, and rely on the status of a refusal. An
    /// <c>EventSource</c> also bypasses the browser's cache, so its request has <c>Cache-Control: no-cache</c>. Libraries for scripts copy
    /// both headers, so the request must also come from a browser. The name of every browser begins with "Mozilla/".
    /// </remarks>
    public static bool IsFromBrowser(string method, ReadOnlySpan<char> path, IHeaderDictionary headers)
    {
        if (path is not (EventStreamPaths.Watch or EventStreamPaths.ClusterEvents or EventStreamPaths.Dashboard))
        {
            return false;
        }

        return method == "GET"
            && headers.Accept == KevaHeaders.EventStream
            && headers.CacheControl == KevaHeaders.NoCache
            && headers.UserAgent.ToString().StartsWith("Mozilla/", StringComparison.Ordinal);
    }
}
