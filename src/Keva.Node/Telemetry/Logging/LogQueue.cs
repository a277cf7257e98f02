using Microsoft.Extensions.Logging;

namespace Keva.Node.Telemetry.Logging;

/// <summary>
/// Creates loggers that never block. One thread passes their lines to the host's loggers, which block if nobody reads the log. A full queue
/// drops its oldest lines, because the newest lines say why a node has ended.
/// </summary>
internal sealed class LogQueue(ILoggerFactory host, TimeProvider clock) : ILoggerFactory
{
    public const int MaxBytes = 1024 * 1024;

    public static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(2);

    // Also the monitor that guards all fields.
    private readonly Queue<LogLine> lines = new();
    private long bytes;
    private long dropped;
    private long? writingSince;
    private TaskCompletionSource? emptied;
    private Task flushing = Task.CompletedTask;
    private bool isDisposed;

    public long Dropped => Interlocked.Read(ref dropped);

    /// <summary>How long the host's logger has been busy with the current line.</summary>
    public TimeSpan BlockedFor
    {
        get
        {
            lock (lines)
            {
                return writingSince is { } since ? clock.GetElapsedTime(since) : TimeSpan.Zero;
            }
        }
    }

    public void Start() => new Thread(WriteAll) { IsBackground = true, Name = "keva-log" }.UnsafeStart();

    public ILogger CreateLogger(string categoryName) => new QueuedLogger(this, host.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => host.AddProvider(provider);

    /// <summary>Waits until all lines are written. Until that happens, all calls share one <see cref="FlushTimeout"/>.</summary>
    public Task FlushAsync()
    {
        lock (lines)
        {
            if (emptied is null && !isDisposed && (lines.Count > 0 || writingSince is not null))
            {
                emptied = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                flushing = Task.WhenAny(emptied.Task, Task.Delay(FlushTimeout, clock, CancellationToken.None));
            }

            return flushing;
        }
    }

    /// <summary>Lets the thread end as soon as the queue is empty.</summary>
    public void Dispose()
    {
        lock (lines)
        {
            isDisposed = true;
            Monitor.Pulse(lines);
        }
    }

    private void Add(LogLine line)
    {
        if (line.Bytes > MaxBytes)
        {
            Interlocked.Increment(ref dropped);
            return;
        }

        lock (lines)
        {
            lines.Enqueue(line);
            bytes += line.Bytes;
            while (bytes > MaxBytes)
            {
                bytes -= lines.Dequeue().Bytes;
                Interlocked.Increment(ref dropped);
            }

            Monitor.Pulse(lines);
        }
    }

    private void WriteAll()
    {
        while (Take() is { } line)
        {
            try
            {
                line.Write();
            }
            catch (Exception)
            {
                // A broken logger must not end the node, and only the count can report it.
                Interlocked.Increment(ref dropped);
            }
        }
    }

    private LogLine? Take()
    {
        lock (lines)
        {
            writingSince = null;
            while (lines.Count == 0)
            {
                emptied?.SetResult();
                emptied = null;
                if (isDisposed)
                {
                    return null;
                }

                Monitor.Wait(lines);
            }

            var line = lines.Dequeue();
            bytes -= line.Bytes;
            writingSince = clock.GetTimestamp();
            return line;
        }
    }

    private sealed class QueuedLogger(LogQueue queue, ILogger target) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => target.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => target.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                var fields = state as IEnumerable<KeyValuePair<string, object?>> ?? [];
                queue.Add(new LogLine(target, logLevel, eventId, formatter(state, exception), [.. fields], exception));
            }
        }
    }
}
