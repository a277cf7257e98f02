using Keva.Client.Requests;
using Keva.Client.Watching;

namespace Keva.Client.Mirroring;

/// <summary>
/// Lists a prefix, watches it, and gives an observer each snapshot, until the loop or its client is disposed of. <see cref="KevaMirror"/>,
/// settings and service discovery are such observers.
/// </summary>
internal sealed class MirrorLoop(Requester asker, string prefix, long maxBytes, IMirrorObserver observer) : IDisposable
{
    private const string Compacted = "compacted";
    private const string BadRequest = "bad_request";
    private const int MaxRestarts = 2;
    private const int MaxPauseSeconds = 30;

    private readonly Requester requester = asker.Background;
    private readonly CancellationTokenSource ended = new();
    private readonly Lock gate = new();
    private Task<KevaException?>? hurrying;
    private volatile ChangeReader? reader;
    private long contactTicks;

    // The copy whose watch continues after a failure; null if the loop must list the keys.
    private PrefixCopy? current;
    private PrefixCopy? published;
    private int restarts;
    private int pauseSeconds;

    /// <summary>Completes when the loop has ended.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    /// <inheritdoc cref="KevaMirror.LastContact"/>
    public DateTimeOffset LastContact => new(Volatile.Read(ref contactTicks), TimeSpan.Zero);

    public void Start()
    {
        // The loop outlives its caller's work. So it must not inherit the caller's context, such as the trace of a request.
        using (ExecutionContext.SuppressFlow())
        {
            Completion = Task.Run(RunAsync);
        }
    }

    /// <summary>Makes the watch report a revision that has changed none of its keys. Concurrent callers share one request.</summary>
    /// <param name="waited">If the watch has got data within this time, it is left alone.</param>
    /// <returns>Why the cluster does not serve; null if it does.</returns>
    public Task<KevaException?> HurryAsync(long revision, TimeSpan waited)
    {
        lock (gate)
        {
            if (hurrying is null || hurrying.IsCompleted)
            {
                hurrying = AskForProgressAsync(revision, waited);
            }

            return hurrying;
        }
    }

    public void Dispose() => ended.Cancel();

    private async Task RunAsync()
    {
        using var withClient = requester.Ended.Register(Dispose);
        while (!ended.IsCancellationRequested)
        {
            var credentials = requester.Access.Credentials;
            try
            {
                current ??= await LoadAsync().ConfigureAwait(false);
                await FollowAsync(current).ConfigureAwait(false);
            }
            catch (Exception) when (ended.IsCancellationRequested || requester.Ended.IsCancellationRequested)
            {
                break;
            }
            catch (KevaException exception) when (exception.Code is Compacted or BadRequest && restarts < MaxRestarts)
            {
                // The cluster cannot continue from this revision, as after a restore. A new list usually cures that.
                current = null;
                restarts++;
            }
            catch (Exception exception)
            {
                var error = exception as KevaException ?? new KevaException(KevaException.NoAnswer, exception.Message, exception);

                // After an outage, the watch continues. If the nodes have no room for a watch, lists keep the copy fresh.
                var isOutage = exception is KevaException { IsTransient: true, Code: not "busy" };
                if (!isOutage)
                {
                    current = null;
                }

                restarts = 0;
                Report(error);
                await PauseAsync(error, credentials).ConfigureAwait(false);
            }
        }

        requester.Access.Mirrors.Remove(this);
    }

    private void Report(KevaException error)
    {
        // The health check learns of a missing right by itself, and knows whether that right is optional.
        if (published is not null && error.Right is null)
        {
            requester.Access.Mirrors.Add(this, prefix, error);
        }

        observer.OnError(error);
    }

    private async Task<PrefixCopy> LoadAsync()
    {
        var copy = new PrefixCopy(prefix, maxBytes);
        var range = new KevaRange { Prefix = prefix, WithValues = true };
        var first = await ListRequests.ReadAsync(requester, range, ended.Token).ConfigureAwait(false);
        copy.ClusterId = requester.KnownClusterId;
        copy.Add(first);

        var backlog = new ListBacklog(requester, prefix, first.Revision, maxBytes);
        if (first.Next is not null)
        {
            await ListWithBacklogAsync(copy, range, first, backlog).ConfigureAwait(false);
        }

        // If a later page is older than the first page, the backlog begins too late.
        if (copy.Revision >= first.Revision)
        {
            copy.Apply(backlog.Changes, backlog.Revision);
        }

        Publish(copy, [], isConfirmed: true);
        return copy;
    }

    private async Task ListWithBacklogAsync(PrefixCopy copy, KevaRange range, KevaPage first, ListBacklog backlog)
    {
        using var listEnded = CancellationTokenSource.CreateLinkedTokenSource(ended.Token);
        var collecting = backlog.CollectAsync(listEnded.Token);
        try
        {
            await ListAfterAsync(copy, range, first).ConfigureAwait(false);
        }
        finally
        {
            await listEnded.CancelAsync().ConfigureAwait(false);
            await collecting.ConfigureAwait(false);
        }
    }

    /// <summary>Asks for the further pages at the revision of this page, for as long as the cluster can serve that revision.</summary>
    private async Task ListAfterAsync(PrefixCopy copy, KevaRange range, KevaPage page)
    {
        range = range with { Revision = page.Revision };
        while (page.Next is not null)
        {
            try
            {
                page = await ListRequests.ReadAsync(requester, range.NextRange(page), ended.Token).ConfigureAwait(false);
                copy.Add(page);
            }
            catch (KevaException exception) when (exception.Code == Compacted && range.Revision is not null)
            {
                range = range with { Revision = null };
            }
        }
    }

    /// <summary>Ends only with an exception.</summary>
    private async Task FollowAsync(PrefixCopy copy)
    {
        await using var watch = new ChangeReader(requester, prefix, copy.Revision) { OnProgress = idle => Advance(copy, idle, []) };
        reader = watch;
        while (true)
        {
            Advance(copy, watch, await watch.ReadAsync(ended.Token).ConfigureAwait(false));
        }
    }

    private void Advance(PrefixCopy copy, ChangeReader watch, IReadOnlyList<KevaChange> changes)
    {
        var before = copy.Revision;
        copy.Apply(changes, watch.Revision!.Value);
        Publish(copy, changes, isConfirmed: watch.HasLasted || changes.Count > 0 || copy.Revision > before);
        restarts = 0;
        pauseSeconds = 0;
    }

    private void Publish(PrefixCopy copy, IReadOnlyList<KevaChange> changes, bool isConfirmed)
    {
        copy.ClusterId ??= requester.KnownClusterId;
        if (copy.ToSnapshot() is not { } snapshot)
        {
            return;
        }

        // A new cluster at the same address accepts the watch if it happens to have reached the same revision.
        if (snapshot.IsOfOtherCluster(requester.KnownClusterId))
        {
            throw new KevaException(Compacted, "Another cluster answers at the client's addresses.");
        }

        if (isConfirmed)
        {
            Volatile.Write(ref contactTicks, requester.Clock.GetUtcNow().UtcTicks);
        }

        requester.Access.Mirrors.Remove(this);
        observer.OnSnapshot(snapshot, published == copy ? changes : null);
        published = copy;
    }

    /// <summary>Missing rights and excess keys seldom go away soon, so their pauses grow. A new token ends the pause.</summary>
    private async Task PauseAsync(KevaException error, string? credentials)
    {
        pauseSeconds = error.Code is "forbidden" or KevaMirror.TooLarge ? Math.Clamp(2 * pauseSeconds, 1, MaxPauseSeconds) : 1;
        for (var left = pauseSeconds; left > 0 && requester.Access.Credentials == credentials; left--)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), requester.Clock, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// A list at a revision advances idle Raft groups to that revision. An open watch would report that only within ten seconds, but a new
    /// watch reports it at once.
    /// </summary>
    private async Task<KevaException?> AskForProgressAsync(long revision, TimeSpan waited)
    {
        try
        {
            var range = new KevaRange { Prefix = prefix, Limit = 1, Revision = revision > 0 ? revision : null };
            await ListRequests.ReadAsync(requester, range, ended.Token).ConfigureAwait(false);
            reader?.ReopenIfIdle(waited);
            return null;
        }
        catch (Exception exception) when (exception is KevaException { Code: Compacted } || ended.IsCancellationRequested)
        {
            // Either the cluster has not reached the revision, or a later change of the keys is on its way.
            return null;
        }
        catch (Exception exception)
        {
            return exception as KevaException ?? new KevaException(KevaException.NoAnswer, exception.Message, exception);
        }
    }
}
