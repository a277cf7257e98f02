using System.Diagnostics;
using System.Net.Sockets;

namespace Keva.Cluster.Tests.Harness;

/// <summary>Polls until a condition is true, and gives up at a deadline.</summary>
internal static class Eventually
{
    /// <summary>Generous, because the machine may be busy. A passing test needs far less time.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    /// <summary>How long to wait before a program is run again: each run keeps a processor busy for some tenths of a second.</summary>
    public static readonly TimeSpan ProgramPollInterval = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    public static Task BecomesTrueAsync(Func<bool> condition, string what, TimeSpan? deadline = null) =>
        BecomesTrueAsync(() => Task.FromResult(condition()), what, deadline);

    public static Task BecomesTrueAsync(Func<Task<bool>> condition, string what, TimeSpan? deadline = null, TimeSpan? pause = null) =>
        ResultOfAsync(async () => await condition() ? what : null, what, deadline, pause);

    /// <summary>The first result that is not null. Requests that fail meanwhile count as "not yet".</summary>
    public static async Task<T> ResultOfAsync<T>(Func<Task<T?>> attempt, string what, TimeSpan? deadline = null, TimeSpan? pause = null)
        where T : class
    {
        var limit = deadline ?? Deadline;
        var waited = Stopwatch.StartNew();
        Exception? lastFailure = null;
        while (waited.Elapsed < limit)
        {
            try
            {
                if (await attempt() is { } result)
                {
                    return result;
                }

                lastFailure = null;
            }
            catch (Exception exception) when (exception is HttpRequestException or SocketException or TaskCanceledException or IOException)
            {
                lastFailure = exception;
            }

            await Task.Delay(pause ?? PollInterval);
        }

        throw new TimeoutException($"not within {limit.TotalSeconds} s: {what}", lastFailure);
    }
}
