using System.Globalization;
using System.Text;
using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Http.Server;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Answers;

/// <summary>Writes <c>{"error":"one sentence","code":"…"}</c> with the status from <see cref="ErrorMap"/>.</summary>
internal static class ErrorResponse
{
    public static ValueTask SendErrorAsync(this HttpExchange exchange, KevaFailure failure) =>
        SendAsync(exchange, ErrorMap.Of(failure.Error), failure, leaderUrl: null);

    /// <param name="exchange">The request.</param>
    /// <param name="failure">The error.</param>
    /// <param name="routes">All paths, each with its methods.</param>
    internal static ValueTask SendErrorAsync(this HttpExchange exchange, KevaFailure failure, IReadOnlyDictionary<string, string> routes) =>
        SendAsync(exchange, ErrorMap.Of(failure.Error), failure, leaderUrl: null, routes);

    public static ValueTask SendErrorAsync(this HttpExchange exchange, KevaError error, string sentence) =>
        exchange.SendErrorAsync(new KevaFailure(error, sentence));

    /// <summary>
    /// Reports why a command failed. If the command failed because this node is not the leader, the answer also names the leader's address.
    /// </summary>
    /// <param name="exchange">The request.</param>
    /// <param name="failure">The error from the store.</param>
    /// <param name="leader">The leader, as far as this node knows.</param>
    /// <param name="redirect">Whether to redirect the client to the leader.</param>
    internal static ValueTask SendErrorAsync(this HttpExchange exchange, KevaFailure failure, MemberView? leader, bool redirect = false) =>
        failure.Error == KevaError.NotLeader ? exchange.SendNotLeaderAsync(failure, leader, redirect) : exchange.SendErrorAsync(failure);

    internal static ErrorModel ModelOf(KevaFailure failure, string? leaderUrl, IReadOnlyDictionary<string, string>? routes = null)
    {
        var code = ErrorMap.Of(failure.Error).Code;
        return new(failure.Message, code, failure.Limit, failure.Used, failure.Revision, failure.Right, failure.Holder, leaderUrl, routes)
        {
            Reason = failure.Reason,
            Progress = failure.Progress,
            Quota = failure.Quota,
        };
    }

    /// <summary>Refuses a method. <paramref name="allow"/> lists the methods that the path supports (RFC 9110 §15.5.6).</summary>
    internal static ValueTask SendMethodNotAllowedAsync(this HttpExchange exchange, string allow)
    {
        exchange.ResponseHeaders.Allow = allow;
        return exchange.SendErrorAsync(
            KevaError.MethodNotAllowed,
            $"This path does not know the method {exchange.Method}; it knows {allow}.");
    }

    /// <summary>
    /// Reports <see cref="KevaError.NotLeader"/> with the leader's address. If <paramref name="redirect"/> is true, redirects the client to
    /// the same path on the leader. The URL comes from this node's list of members, never from the request's Host header, which anybody can
    /// forge.
    /// </summary>
    private static ValueTask SendNotLeaderAsync(
        this HttpExchange exchange,
        KevaFailure failure,
        MemberView? leader,
        bool redirect)
    {
        if (leader is null)
        {
            return exchange.SendErrorAsync(KevaError.NoLeader, "There is no leader at the moment; nothing was done, try again.");
        }

        var leaderUrl = MemberUrl.Format(leader, exchange.IsSecured);
        if (!redirect)
        {
            return SendAsync(exchange, ErrorMap.Of(failure.Error), failure, leaderUrl);
        }

        exchange.ResponseHeaders.Location = leaderUrl + exchange.Target.PathAndQuery;
        return SendAsync(exchange, ErrorMap.LeaderRedirect, failure, leaderUrl);
    }

    // If a user navigates to an address in a browser, the Basic challenge makes the browser ask for a password. All other requests get the
    // Bearer challenge, because a password prompt would disturb a page that has its own sign-in.
    private static string ChallengeFor(HttpExchange exchange) =>
        exchange.RequestHeaders["Sec-Fetch-Mode"] == "navigate" ? "Basic realm=\"keva\", charset=\"UTF-8\"" : "Bearer realm=\"keva\"";

    private static bool IsTemporary(ErrorRow row) =>
        row.Status is StatusCodes.Status429TooManyRequests or >= StatusCodes.Status500InternalServerError;

    // After any status but 200, an EventSource stops for good. After the end of a stream, it connects again. The body has no empty line,
    // because the standard would then clear the id that the EventSource has from its previous stream.
    private static ValueTask SendEmptyStreamAsync(HttpExchange exchange, ErrorRow row)
    {
        exchange.CountRefusal(row.Status);
        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoStore;
        return exchange.SendAsync(StatusCodes.Status200OK, KevaHeaders.EventStream, Encoding.UTF8.GetBytes($": {row.Code}\n"));
    }

    private static ValueTask SendAsync(
        HttpExchange exchange, ErrorRow row, KevaFailure failure, string? leaderUrl, IReadOnlyDictionary<string, string>? routes = null)
    {
        if (exchange.IsEventSource && IsTemporary(row))
        {
            return SendEmptyStreamAsync(exchange, row);
        }

        if (row.RetryAfterSeconds is { } seconds)
        {
            exchange.ResponseHeaders.RetryAfter = seconds.ToString(CultureInfo.InvariantCulture);
        }

        if (failure.Error == KevaError.Unauthenticated)
        {
            exchange.ResponseHeaders.WWWAuthenticate = ChallengeFor(exchange);
        }

        if (failure.Revision is { } revision)
        {
            exchange.ResponseHeaders.ETag = exchange.EntityTagOf(revision);
        }

        // Without this header, a cache may keep a 404, 405, 410 or 501 for a time of its own choice (RFC 9110 §15.1).
        if (exchange.ResponseHeaders.CacheControl.Count == 0)
        {
            exchange.ResponseHeaders.CacheControl = KevaHeaders.NoStore;
        }

        return exchange.SendJsonAsync(ModelOf(failure, leaderUrl, routes), ApiJson.Default.ErrorModel, row.Status);
    }
}
