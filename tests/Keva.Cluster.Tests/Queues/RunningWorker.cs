using System.Collections.Concurrent;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Microsoft.Extensions.Logging;

namespace Keva.Cluster.Tests.Queues;

/// <summary>A worker in the process of the tests. Disposing of it stops the worker, and throws the worker's error.</summary>
internal sealed class RunningWorker : IAsyncDisposable
{
    private readonly CancellationTokenSource stop = new();
    private readonly Task working;

    public RunningWorker(KevaQueue<string> queue, Func<KevaJob<string>, CancellationToken, Task> handler, KevaWorkerOptions? options = null)
    {
        working = queue.WorkAsync(RecordAsync, (options ?? new KevaWorkerOptions()) with { Logger = Log }, stop.Token);

        Task RecordAsync(KevaJob<string> job, CancellationToken cancellation)
        {
            Begun.Enqueue(job);
            return handler(job, cancellation);
        }
    }

    public ConcurrentQueue<KevaJob<string>> Begun { get; } = new();

    public WorkerEvents Log { get; } = new();

    public Task WaitForBegunAsync(int count) => Eventually.BecomesTrueAsync(() => Begun.Count >= count, "the jobs begin");

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await working.WaitAsync(Eventually.Deadline, CancellationToken.None);
        stop.Dispose();
    }
}

/// <summary>Collects the names of a worker's log events.</summary>
internal sealed class WorkerEvents : ILogger
{
    private readonly ConcurrentQueue<string?> names = new();

    public Task WaitForAsync(string name, int count = 1) =>
        Eventually.BecomesTrueAsync(() => names.Count(one => one == name) >= count, $"the worker calls {name}");

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        names.Enqueue(eventId.Name);
}
