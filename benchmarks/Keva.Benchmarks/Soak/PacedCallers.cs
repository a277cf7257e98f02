using Keva.Benchmarks.Scenarios;
using Keva.Client;

namespace Keva.Benchmarks.Soak;

/// <summary>Callers that each repeat one step at a fixed pace, with their own client. On a slow machine, they make fewer steps.</summary>
/// <param name="name">The cluster's name in messages.</param>
/// <param name="connect">Creates a client for a list of addresses.</param>
internal sealed class PacedCallers(string name, string[] urls, Func<string, KevaClient> connect) : IAsyncDisposable
{
    public static readonly TimeSpan StepDeadline = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource stop = new();
    private readonly List<Task> callers = [];
    private volatile bool isFinishing;
    private long writes;
    private long failures;
    private long errors;

    public int NodeCount => urls.Length;

    /// <summary>Whether a step that loops by itself must end now.</summary>
    public bool IsFinishing => isFinishing;

    /// <summary>How many acknowledged writes the steps have counted.</summary>
    public long Writes => Interlocked.Read(ref writes);

    /// <summary>How many steps were refused or timed out. A kill or a busy machine can cause that.</summary>
    public long Failures => Interlocked.Read(ref failures);

    /// <summary>How many answers were wrong, and how often a caller got stuck.</summary>
    public long Errors => Interlocked.Read(ref errors);

    /// <summary>Starts callers of one kind. Each prefers another node, and gets the prefix <c>KIND-NUMBER/</c>.</summary>
    public void Start(string kind, int count, TimeSpan pace, Func<Step, Task> action)
    {
        for (var number = 0; number < count; number++)
        {
            var first = callers.Count % urls.Length;
            var addresses = string.Join(',', urls[first..].Concat(urls[..first]));
            callers.Add(RepeatAsync(FormattableString.Invariant($"{kind}-{number}/"), addresses, pace, action));
        }
    }

    public void CountWrite() => Interlocked.Increment(ref writes);

    public void Check(bool isRight, FormattableString problem)
    {
        if (!isRight)
        {
            Interlocked.Increment(ref errors);
            BenchContext.Progress($"{name} ERROR: {problem}");
        }
    }

    /// <summary>Lets each caller end after its next successful step. So a cluster that only refuses requests cannot pass.</summary>
    public async Task FinishAsync(CancellationToken cancellation)
    {
        isFinishing = true;
        stop.CancelAfter(2 * StepDeadline);
        await Task.WhenAll(callers).WaitAsync(cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await Task.WhenAll(callers);
        stop.Dispose();
    }

    private async Task RepeatAsync(string prefix, string addresses, TimeSpan pace, Func<Step, Task> action)
    {
        await using var client = connect(addresses);

        // Callers in step with each other would share their batches.
        await Task.Delay(Random.Shared.NextDouble() * pace, CancellationToken.None);
        using var timer = new PeriodicTimer(pace);
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop.Token);
            try
            {
                await timer.WaitForNextTickAsync(stop.Token);
                deadline.CancelAfter(StepDeadline);
                await action(new Step(client, prefix, number, deadline));
                if (isFinishing)
                {
                    return;
                }
            }
            catch (Exception exception) when (exception is KevaException or OperationCanceledException or TimeoutException)
            {
                Interlocked.Increment(ref failures);
                BenchContext.Progress($"{name} {prefix} failed: {exception.Message}");

                // A call times out much earlier, so only a watch, a mirror or a lock that is stuck can use up the whole deadline.
                Check(!deadline.IsCancellationRequested || stop.IsCancellationRequested, $"{prefix} has waited for a whole minute");
                Check(exception is not KevaException { Status: 400 or 500 }, $"{prefix} got an answer that no failure of a node explains");
            }
        }

        Check(!isFinishing, $"{prefix} has not recovered");
    }
}

/// <summary>One step of a caller.</summary>
/// <param name="Prefix">The prefix of the keys that only this caller writes.</param>
internal sealed record Step(KevaClient Client, string Prefix, int Number, CancellationTokenSource Deadline)
{
    public CancellationToken Token => Deadline.Token;

    public string KeyOf(int number) => FormattableString.Invariant($"{Prefix}{number}");

    /// <summary>A step that loops by itself calls this after each round. The step then pauses, and gets a new deadline.</summary>
    public Task PauseAsync(TimeSpan pause)
    {
        Deadline.CancelAfter(PacedCallers.StepDeadline);
        return Task.Delay(pause, Token);
    }
}
