using System.Globalization;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>Handles <c>Keva-After</c>, which gives a write a higher revision than the one that the client names.</summary>
internal static class AfterHeader
{
    private static readonly KevaFailure Invalid = new(KevaError.BadRequest, "Keva-After is one revision, such as 17; nothing was done.");

    /// <summary>Returns whether the write may begin at once. If not, call <see cref="ApplyAsync"/>.</summary>
    public static bool TryApply(HttpExchange exchange)
    {
        var given = exchange.RequestHeaders[KevaHeaders.After];
        if (given.Count == 0)
        {
            return true;
        }

        if (!TryParse(given.ToString(), out var revision))
        {
            return false;
        }

        if (exchange.Services.Order is { IsAvailable: true } order)
        {
            if (!order.TryFollow(revision))
            {
                return false;
            }

            exchange.ResponseHeaders[KevaHeaders.After] = given;
        }

        return true;
    }

    /// <summary>Returns null once the write may begin.</summary>
    public static async Task<KevaFailure?> ApplyAsync(HttpExchange exchange)
    {
        var given = exchange.RequestHeaders[KevaHeaders.After];
        var failure = TryParse(given.ToString(), out var revision) ? await exchange.Services.Order!.FollowAsync(revision) : Invalid;
        if (failure is null)
        {
            exchange.ResponseHeaders[KevaHeaders.After] = given;
        }

        return failure;
    }

    /// <summary>
    /// Tells a client of locks which revision its next write should follow. A fencing number would not do: it is older than the writes of
    /// the lock's previous holder.
    /// </summary>
    public static void SetMainRevision(HttpExchange exchange)
    {
        if (exchange.Services.Order is { } order)
        {
            exchange.SetRevision(order.MainRevision);
        }
    }

    private static bool TryParse(string text, out long revision) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out revision);
}
