using System.Diagnostics;
using Keva.Node.Base.Tracing;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Server;

/// <summary>Creates the span of a request. Its parent comes from the client's <c>traceparent</c> header (W3C Trace Context).</summary>
internal static class RequestTrace
{
    private const int FirstServerError = 500;

    public static Activity? Begin(string method, IHeaderDictionary headers)
    {
        // If the header is invalid, a new trace starts, as W3C Trace Context recommends.
        var parent = ActivityContext.TryParse(headers.TraceParent, headers.TraceState, isRemote: true, out var given) ? given : default;
        return KevaActivity.Start(method, ActivityKind.Server, parent);
    }

    /// <summary>
    /// Adds the result of the request to the span. The key is left out, because people who read traces may not be allowed to see what users
    /// store.
    /// </summary>
    public static void Answered(Activity activity, string method, string route, int status)
    {
        activity.DisplayName = $"{method} {route}";
        activity.SetTag("http.request.method", method);
        activity.SetTag("http.route", route);
        activity.SetTag("http.response.status_code", status);
        if (status >= FirstServerError)
        {
            activity.SetStatus(ActivityStatusCode.Error);
        }
    }
}
