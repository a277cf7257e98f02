using System.Diagnostics;

namespace Keva.Tests.Serf.Interop;

/// <summary>Waits for what another process is about to do.</summary>
internal static class InteropWait
{
    /// <summary>Long enough for what agents and nodes do at once.</summary>
    public static readonly TimeSpan Soon = TimeSpan.FromSeconds(30);

    /// <summary>Long enough to find out that a member died.</summary>
    public static readonly TimeSpan Detection = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Returns how long it took.</summary>
    public static async Task<TimeSpan> UntilAsync(Func<Task<bool>> condition, string what, TimeSpan deadline)
    {
        var watch = Stopwatch.StartNew();
        while (!await condition())
        {
            Assert.True(watch.Elapsed < deadline, $"not within {deadline}: {what}");
            await Task.Delay(PollInterval);
        }

        return watch.Elapsed;
    }

    public static Task<TimeSpan> UntilAsync(Func<bool> condition, string what, TimeSpan deadline) =>
        UntilAsync(() => Task.FromResult(condition()), what, deadline);
}
