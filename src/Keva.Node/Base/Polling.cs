namespace Keva.Node.Base;

/// <summary>Waits for a state that no message announces.</summary>
internal static class Polling
{
    private static readonly TimeSpan InitialInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns whether the condition holds before the timeout.</summary>
    public static Task<bool> UntilAsync(Func<bool> condition, TimeSpan timeout, TimeProvider clock) =>
        UntilAsync(() => Task.FromResult(condition()), holds => holds, timeout, clock);

    /// <summary>Polls. Returns the first result that is final, or the last result once the timeout has passed.</summary>
    public static async Task<T> UntilAsync<T>(
        Func<Task<T>> poll, Func<T, bool> isFinal, TimeSpan timeout, TimeProvider clock, CancellationToken cancellation = default)
    {
        var began = clock.GetTimestamp();
        while (true)
        {
            var result = await poll();
            var waited = clock.GetElapsedTime(began);
            if (isFinal(result) || waited >= timeout)
            {
                return result;
            }

            // A pause of a tenth of the wait keeps short waits short, and long waits cheap.
            await Task.Delay(
                TimeSpan.FromTicks(Math.Clamp(waited.Ticks / 10, InitialInterval.Ticks, MaxInterval.Ticks)), clock, cancellation);
        }
    }
}
