namespace Keva.Node.Base;

/// <summary>Waits for a state that no message announces.</summary>
internal static class Polling
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns when the condition holds, or when the timeout has passed. The caller then looks at the state itself.</summary>
    public static async Task UntilAsync(Func<bool> condition, TimeSpan timeout, TimeProvider clock)
    {
        var began = clock.GetTimestamp();
        while (!condition() && clock.GetElapsedTime(began) < timeout)
        {
            await Task.Delay(Interval, clock);
        }
    }
}
