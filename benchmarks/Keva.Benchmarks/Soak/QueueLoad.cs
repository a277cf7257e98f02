using System.Collections.Concurrent;
using Keva.Client;

namespace Keva.Benchmarks.Soak;

/// <summary>Adds small and large jobs, of which some fail once. Every acknowledged job must run.</summary>
internal sealed class QueueLoad(PacedCallers callers)
{
    private const string Name = "soak";
    private const int Workers = 2;
    private const int IdLength = 32;
    private const int LargeJobLength = 3000;

    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(200);

    // Kills can use up attempts, and that must not make a dead letter.
    private static readonly KevaWorkerOptions Options = new()
    {
        MaxAttempts = 20,
        ClaimTime = TimeSpan.FromSeconds(10),
        RetryDelay = TimeSpan.FromSeconds(1),
    };

    private readonly ConcurrentDictionary<string, bool> waiting = new(StringComparer.Ordinal);

    public void Start()
    {
        callers.Start("producer", count: 1, Pace, AddAsync);
        callers.Start("worker", Workers, Pace, WorkAsync);
    }

    /// <summary>Call it after the callers have finished.</summary>
    public void CheckAllJobsRan() =>
        callers.Check(waiting.IsEmpty, $"{waiting.Count} acknowledged jobs have not run, such as {waiting.Keys.FirstOrDefault()}");

    private async Task AddAsync(Step step)
    {
        if (callers.IsFinishing)
        {
            return;
        }

        // A worker can run the job before the answer arrives.
        var id = Guid.NewGuid().ToString("n");
        waiting[id] = true;
        try
        {
            var job = step.Number % 2 == 0 ? id : id.PadRight(LargeJobLength, '.');
            await new KevaQueue<string>(step.Client, Name).AddAsync(job, step.Token);
            callers.CountWrite();
        }
        catch (Exception exception) when (exception is KevaException or OperationCanceledException)
        {
            waiting.TryRemove(id, out _);
            throw;
        }
    }

    private async Task WorkAsync(Step step)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(step.Token);
        var working = new KevaQueue<string>(step.Client, Name).WorkAsync(HandleAsync, Options, stop.Token);
        try
        {
            while (!working.IsCompleted && !(callers.IsFinishing && waiting.IsEmpty))
            {
                await step.PauseAsync(Pace);
            }
        }
        finally
        {
            await stop.CancelAsync();
            await working;
        }
    }

    private Task HandleAsync(KevaJob<string> job, CancellationToken cancellation)
    {
        if (job.Attempt == 1 && job.Value[0] == '0')
        {
            throw new IOException("One job of sixteen fails at its first attempt.");
        }

        waiting.TryRemove(job.Value[..IdLength], out _);
        return Task.CompletedTask;
    }
}
