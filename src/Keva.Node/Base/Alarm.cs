namespace Keva.Node.Base;

/// <summary>Lets one loop pause until a time has passed, or until any thread wakes it. A ring before the pause skips the pause.</summary>
internal sealed class Alarm(TimeProvider clock)
{
    private volatile TaskCompletionSource rung = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Ring() => rung.TrySetResult();

    public async Task WaitAsync(TimeSpan longest)
    {
        if (longest > TimeSpan.Zero && rung is { Task.IsCompleted: false } awaited)
        {
            // Timers count whole milliseconds, and must not fire early.
            var delay = TimeSpan.FromMilliseconds(Math.Ceiling(longest.TotalMilliseconds));
            using var timer = clock.CreateTimer(_ => awaited.TrySetResult(), state: null, delay, Timeout.InfiniteTimeSpan);
            await awaited.Task;
        }

        if (rung.Task.IsCompleted)
        {
            rung = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }
}
