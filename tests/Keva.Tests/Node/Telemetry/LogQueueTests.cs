using System.Collections.Concurrent;
using System.Diagnostics;
using Keva.Node.Base;
using Keva.Node.Configuration;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Embedding;
using Keva.Node.Telemetry.Logging;
using Microsoft.Extensions.Logging;

namespace Keva.Tests.Node.Telemetry;

/// <summary>The logger of a node's host blocks or throws.</summary>
public sealed class LogQueueTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task A_full_queue_counts_its_oldest_lines_as_dropped_and_keeps_the_newest()
    {
        var written = new ConcurrentQueue<string>();
        using var host = new HostLogger(written.Enqueue);
        using var queue = new LogQueue(host, new ManualTime());
        var logger = queue.CreateLogger("Keva");
        for (var i = 0; i < 999; i++)
        {
            NodeLog.Failed(logger, new string('x', 10_000));
        }

        NodeLog.Failed(logger, "last");
        queue.Start();
        await queue.FlushAsync().WaitAsync(Deadline);

        Assert.Equal(1000, written.Count + queue.Dropped);
        Assert.InRange(written.Sum(line => line.Length * sizeof(char)), 100_000, LogQueue.MaxBytes);
        Assert.EndsWith("last", written.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_line_keeps_its_trace_and_a_logger_that_throws_loses_only_that_line()
    {
        Activity? seen = null;
        using var host = new HostLogger(line => seen = line.EndsWith('!') ? throw new IOException("broken") : Activity.Current);
        using var queue = new LogQueue(host, new ManualTime());
        queue.Start();
        using var activity = new Activity("request").Start();

        NodeLog.Failed(queue.CreateLogger("Keva"), "!");
        NodeLog.Failed(queue.CreateLogger("Keva"), "next");
        await queue.FlushAsync().WaitAsync(Deadline);

        Assert.Equal(1, queue.Dropped);
        Assert.Same(activity, seen);
    }

    [Fact]
    public async Task An_embedded_node_starts_serves_and_stops_while_its_host_logger_blocks()
    {
        var directory = Directory.CreateTempSubdirectory("keva-log-");
        var unblocked = new TaskCompletionSource();
        using var host = new HostLogger(_ => unblocked.Task.Wait());
        var settings = EmbeddedSettings.Load(new StartOptions
        {
            WorkingDirectory = directory.FullName,
            KevaAddress = $"127.0.0.1:{FreePorts.Next()}",
            UserAddress = $"127.0.0.1:{FreePorts.Next()}",
        });
        await using var node = new KevaNode(settings, host);
        try
        {
            await Task.Run(() => node.StartAsync(CancellationToken.None)).WaitAsync(Deadline);
            Assert.True(await Polling.UntilAsync(() => node.Store.View.IsReady, Deadline, TimeProvider.System));
            Assert.Null((await node.Store.SetAsync("a"u8.ToArray(), "1"u8.ToArray())).Error);
            await node.StopAsync(CancellationToken.None).WaitAsync(Deadline);
        }
        finally
        {
            unblocked.SetResult();
            directory.Delete(recursive: true);
        }
    }

    private sealed class HostLogger(Action<string> write) : ILoggerFactory, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            write(formatter(state, exception));

        public void Dispose()
        {
        }
    }
}
