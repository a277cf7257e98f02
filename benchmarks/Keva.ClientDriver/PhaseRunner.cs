using System.Diagnostics;

namespace Keva.ClientDriver;

/// <summary>Begins the calls of a round's phases on time, and counts their outcomes.</summary>
/// <param name="call">Makes the call with a number. Its result is the error code, or null after a success.</param>
internal sealed class PhaseRunner(Phase[] phases, Func<long, CancellationToken, Task<string?>> call)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(100);

    private readonly Stopwatch clock = new();
    private readonly Lock gate = new();
    private readonly long[] successes = new long[phases.Sum(phase => phase.Seconds)];
    private readonly TaskCompletionSource allEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The schedule counts as one, so that this number reaches zero only after the last phase.
    private int unfinished = 1;

    public async Task<PhasedResult> RunAsync()
    {
        // The schedule has its own thread, so that it does not wait behind the client's work in the thread pool.
        var results = await Task.Factory.StartNew(
            RunPhases, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        EndOne();
        await allEnded.Task;
        return new PhasedResult(results, successes, LostLocks: 0);
    }

    private PhaseResult[] RunPhases()
    {
        var results = new List<PhaseResult>();
        var start = TimeSpan.Zero;
        clock.Start();
        foreach (var phase in phases)
        {
            var running = new RunningPhase(phase, start, new PhaseResult());
            Run(running);
            results.Add(running.Result);
            start = running.End;
        }

        return [.. results];
    }

    /// <summary>A driver that lacks processor time still ends the phase on time, with fewer calls.</summary>
    private void Run(RunningPhase running)
    {
        var usedBefore = Environment.CpuUsage.TotalTime;
        for (var caller = 0; caller < running.Phase.Callers; caller++)
        {
            _ = TrackAsync(RepeatAsync(running, caller));
        }

        var begun = 0L;
        while (clock.Elapsed < running.End)
        {
            if (begun < (clock.Elapsed - running.Start).TotalSeconds * running.Phase.PerSecond)
            {
                _ = TrackAsync(CallAsync(running, begun));
                begun++;
            }
            else
            {
                Thread.Sleep(Tick);
            }
        }

        running.Result.ProcessorSeconds = (Environment.CpuUsage.TotalTime - usedBefore).TotalSeconds;
    }

    private async Task TrackAsync(Task work)
    {
        Interlocked.Increment(ref unfinished);
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (work.Exception is { } bug)
        {
            allEnded.TrySetException(bug);
        }

        EndOne();
    }

    private void EndOne()
    {
        if (Interlocked.Decrement(ref unfinished) == 0)
        {
            allEnded.TrySetResult();
        }
    }

    private async Task RepeatAsync(RunningPhase running, int caller)
    {
        for (long number = caller; clock.Elapsed < running.End; number += running.Phase.Callers)
        {
            var error = await CallAsync(running, number);
            if (error is not null)
            {
                await Task.Delay(PauseAfterFailure);
            }
        }
    }

    private async Task<string?> CallAsync(RunningPhase running, long number)
    {
        using var patience = running.Phase.CancelAfter is { } limit ? new CancellationTokenSource(limit) : null;
        var began = clock.Elapsed;
        var error = await call(number, patience?.Token ?? CancellationToken.None);
        Count(running, began, clock.Elapsed, error);
        return error;
    }

    private void Count(RunningPhase running, TimeSpan began, TimeSpan ended, string? error)
    {
        var result = running.Result;
        var beganInPhase = (began - running.Start).TotalSeconds;
        lock (gate)
        {
            result.Calls++;
            if (error is not null)
            {
                result.Failures[error] = result.Failures.GetValueOrDefault(error) + 1;
                result.LastFailure = Math.Max(result.LastFailure, beganInPhase);
            }
            else if (ended.TotalSeconds < successes.Length)
            {
                successes[(int)ended.TotalSeconds]++;
            }

            if (error is not null || ended - began > running.Phase.SlowAfter)
            {
                result.LastSlowCall = Math.Max(result.LastSlowCall, beganInPhase);
            }
        }
    }

    private sealed record RunningPhase(Phase Phase, TimeSpan Start, PhaseResult Result)
    {
        public TimeSpan End { get; } = Start + TimeSpan.FromSeconds(Phase.Seconds);
    }
}
