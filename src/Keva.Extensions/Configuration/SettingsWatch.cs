using Keva.Client;

namespace Keva.Extensions.Configuration;

/// <summary>
/// Reads the settings and passes them to a callback. Calls the callback again after each change, until this object is disposed of.
/// </summary>
internal sealed class SettingsWatch : IDisposable
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly KevaClient client;
    private readonly string prefix;
    private readonly Action<SettingsWatch, SettingKeys> notify;
    private readonly Action<string> warn;
    private readonly TimeProvider clock;
    private readonly SettingKeys keys;
    private readonly CancellationTokenSource ended = new();
    private readonly TaskCompletionSource<Exception?> first = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Exception? lastError;
    private bool needsCursor;

    /// <param name="client">The client. The watch disposes of it.</param>
    /// <param name="prefix">The key prefix.</param>
    /// <param name="notify">Receives the known keys. The calls do not overlap.</param>
    /// <param name="warn">Receives a warning when the watch can no longer keep the settings up to date.</param>
    /// <param name="clock">The clock.</param>
    public SettingsWatch(
        KevaClient client, string prefix, Action<SettingsWatch, SettingKeys> notify, Action<string> warn, TimeProvider clock)
    {
        this.client = client;
        this.prefix = prefix;
        this.notify = notify;
        this.warn = warn;
        this.clock = clock;
        keys = new SettingKeys(prefix);
    }

    /// <summary>
    /// Whether <see cref="Start"/> still waits for the first settings. If so, the caller of that method needs no change notification for
    /// these settings.
    /// </summary>
    public bool IsAwaited => !first.Task.IsCompleted;

    /// <summary>Why the settings may be out of date; null while the watch follows them.</summary>
    public Exception? LastError => Volatile.Read(ref lastError);

    /// <summary>Called when the watch has read the settings after an error.</summary>
    public Action? OnRecovered { get; init; }

    /// <summary>Starts the watch and waits for the first settings.</summary>
    /// <returns>
    /// Null if the settings have arrived; otherwise the error that kept them from being read. After an error, the watch keeps trying.
    /// </returns>
    public Exception? Start(TimeSpan timeout)
    {
        // The watch runs longer than the caller's work. So it must not inherit the caller's context, such as a trace of
        // the application's start.
        using (ExecutionContext.SuppressFlow())
        {
            _ = Task.Run(RunAsync);
        }

        try
        {
            return first.Task.WaitAsync(timeout, clock).GetAwaiter().GetResult();
        }
        catch (TimeoutException exception)
        {
            var silence = new TimeoutException($"No node answered within {timeout.TotalSeconds:0.#} s.", exception);
            first.TrySetResult(Interlocked.CompareExchange(ref lastError, silence, null) ?? silence);
            return first.Task.GetAwaiter().GetResult();
        }
    }

    public void Dispose() => ended.Cancel();

    private async Task RunAsync()
    {
        using var own = client;
        while (!ended.IsCancellationRequested)
        {
            try
            {
                await FollowAsync(ended.Token).ConfigureAwait(false);
            }
            catch (KevaException exception) when (exception.Code == "compacted")
            {
                // The cluster no longer has all changes that were made since the keys were listed. List the keys again.
            }
            catch (KevaException exception) when (exception.Code == "bad_request" && !needsCursor)
            {
                // The prefix contains spaces, so the list's revision is not enough to begin a watch.
                needsCursor = true;
            }
            catch (Exception exception) when (!ended.IsCancellationRequested)
            {
                // A node of an older release has no cursors. With such a node, the next attempt at least lists the keys.
                needsCursor = false;
                RecordError(exception);
                await Task.Delay(RetryInterval, clock, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception)
            {
                // The watch was disposed of.
            }
        }
    }

    private async Task FollowAsync(CancellationToken cancellation)
    {
        var cursor = needsCursor ? await client.GetCursorAsync(prefix, cancellation).ConfigureAwait(false) : null;
        var since = await ListAsync(cancellation).ConfigureAwait(false);
        Notify();
        var changes = cursor is null ? client.WatchAsync(prefix, since, cancellation) : client.WatchFromAsync(prefix, cursor, cancellation);
        await foreach (var change in changes.ConfigureAwait(false))
        {
            keys.Apply(change);
            if (change.IsLastOfRevision)
            {
                Notify();
            }
        }
    }

    /// <summary>
    /// Lists all keys, and returns the revision of the first page. The list may lack changes that were made after that revision.
    /// </summary>
    private async Task<long> ListAsync(CancellationToken cancellation)
    {
        keys.Clear();
        long? since = null;
        var range = new KevaRange { Prefix = prefix, WithValues = true };
        while (true)
        {
            var page = await client.ListPageAsync(range, cancellation).ConfigureAwait(false);
            since ??= page.Revision;
            foreach (var key in page.Keys)
            {
                keys.Add(key);
            }

            if (page.Next is null)
            {
                return since.Value;
            }

            range = range with { After = page.Next };
        }
    }

    private void Notify()
    {
        if (Interlocked.Exchange(ref lastError, null) is not null)
        {
            OnRecovered?.Invoke();
        }

        notify(this, keys);
        first.TrySetResult(null);
    }

    /// <summary>
    /// Records an error. If <see cref="Start"/> is still waiting, that method returns the error to its caller, so no warning is needed. If
    /// a node refuses the request with a 4xx status, the caller's wait ends at once.
    /// </summary>
    private void RecordError(Exception exception)
    {
        // A refusal after an outage needs another cure, so it gets a warning of its own.
        var isNew = Interlocked.Exchange(ref lastError, exception) is not { } earlier
            || (exception is KevaException { IsTransient: false, Code: var code } && code != (earlier as KevaException)?.Code);
        if (exception is KevaException { Status: >= 400 and < 500 } && first.TrySetResult(exception))
        {
            return;
        }

        if (isNew && !IsAwaited)
        {
            warn($"The settings below '{prefix}' cannot be read again, so the application keeps the old ones: {exception.Message}");
        }
    }
}
