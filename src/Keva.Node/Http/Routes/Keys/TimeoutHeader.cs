using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>Handles <c>Keva-Timeout</c>, which says how long the client waits for the answer to a write.</summary>
internal static class TimeoutHeader
{
    // The rest of the time remains for the way through the log. The client can wait longer by itself, where it sees cancellations.
    private const int TimeoutsPerWait = 10;

    /// <summary>Gives the request's writes their <see cref="Patience"/>. Returns an error if the header is invalid.</summary>
    public static KevaFailure? Apply(HttpExchange exchange)
    {
        var given = exchange.RequestHeaders[KevaHeaders.Timeout];
        TimeSpan? timeout = null;
        if (given.Count > 0)
        {
            var failure = DurationParser.Read(KevaHeaders.Timeout, given.ToString(), DurationParser.MaxWait, out timeout);
            if (failure is not null)
            {
                return failure;
            }
        }

        exchange.SetPatience(new Patience(timeout / TimeoutsPerWait, exchange.Aborted));
        return null;
    }
}
