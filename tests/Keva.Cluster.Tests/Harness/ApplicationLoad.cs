using System.Collections.Concurrent;

namespace Keva.Cluster.Tests.Harness;

/// <summary>An application that uses the cluster continuously and records its errors.</summary>
internal sealed class ApplicationLoad : IAsyncDisposable
{
    // Leaves CPU time for the nodes.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly string name;
    private readonly ConcurrentQueue<string> errors = new();
    private CancellationTokenSource stop = new();
    private Task running = Task.CompletedTask;
    private int done;

    /// <param name="name">The prefix of the error messages.</param>
    /// <param name="work">One unit of work, which runs in a loop.</param>
    public ApplicationLoad(string name, Func<CancellationToken, Task> work)
    {
        this.name = name;
        Start(work);
    }

    public IReadOnlyCollection<string> Errors => errors;

    /// <summary>Lets the current unit of work finish, then continues with the new work.</summary>
    public async Task RestartAsync(Func<CancellationToken, Task> work)
    {
        await StopAsync();
        stop.Dispose();
        stop = new CancellationTokenSource();
        Start(work);
    }

    public Task WaitForMoreAsync(int count)
    {
        var wanted = Volatile.Read(ref done) + count;
        return Eventually.BecomesTrueAsync(
            () => Volatile.Read(ref done) >= wanted || !errors.IsEmpty, $"{name} does {count} more pieces of its work");
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        stop.Dispose();
    }

    private void Start(Func<CancellationToken, Task> work) => running = Task.Run(() => WorkAsync(work, stop.Token));

    private async Task StopAsync()
    {
        await stop.CancelAsync();
        await running;
    }

    private async Task WorkAsync(Func<CancellationToken, Task> work, CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                await work(cancellation);
                Interlocked.Increment(ref done);
                await Task.Delay(Pause, cancellation);
            }
            catch (Exception exception) when (exception is not OperationCanceledException || !cancellation.IsCancellationRequested)
            {
                errors.Enqueue($"{name}: {exception}");
                return;
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }
}
