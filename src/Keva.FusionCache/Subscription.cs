using System.Diagnostics;
using Keva.Client;
using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Keva.FusionCache;

/// <summary>Hands a channel's messages to one cache. If messages were missed, it expires all entries for that cache.</summary>
internal sealed partial class Subscription(
    KevaClient client, string key, BackplaneSubscriptionOptions options, LocalEntries entries, LateReads? lateReads, ILogger logger)
    : IDisposable
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource ended = new();

    /// <summary>The revision of the last message that the cache has taken into account.</summary>
    private long handled;

    private bool isInterrupted;

    public string Key => key;

    /// <summary>Notes where the channel stands, and follows it in the background. Also succeeds if the cluster does not answer.</summary>
    public async Task StartAsync(KevaClient asking)
    {
        var cancellation = ended.Token;
        long? since = null;
        try
        {
            (since, handled) = await ReadPositionAsync(asking, cancellation).ConfigureAwait(false);
        }
        catch (KevaException exception)
        {
            OnInterrupted(exception);
        }

        _ = Task.Run(() => FollowAsync(since, cancellation), CancellationToken.None);
    }

    public void Dispose()
    {
        ended.Cancel();
        ended.Dispose();
    }

    private async Task<(long Now, long LastMessage)> ReadPositionAsync(KevaClient asking, CancellationToken cancellation)
    {
        var page = await asking.ListPageAsync(new KevaRange { Prefix = Key, Limit = 1 }, cancellation).ConfigureAwait(false);
        return (page.Revision, page.Keys is [var channel] && channel.Key == Key ? channel.Revision : 0);
    }

    private async Task FollowAsync(long? since, CancellationToken cancellation)
    {
        // The subscription outlives the request that has created the cache.
        Activity.Current = null;
        for (; !cancellation.IsCancellationRequested; since = null)
        {
            try
            {
                since ??= await RecoverAsync(cancellation).ConfigureAwait(false);
                options.ConnectHandler?.Invoke(new BackplaneConnectionInfo(isReconnection: isInterrupted));
                isInterrupted = false;
                await foreach (var change in client.WatchAsync(Key, since, cancellation).ConfigureAwait(false))
                {
                    if (change.Key == Key)
                    {
                        await HandleAsync(change, cancellation).ConfigureAwait(false);
                    }
                }
            }
            catch (Exception exception) when (exception is ObjectDisposedException || cancellation.IsCancellationRequested)
            {
                return;
            }
            catch (Exception exception)
            {
                // An unreadable message ends up here, too, and counts as missed.
                OnInterrupted(exception);
                await Task.Delay(RetryInterval, client.Runtime.Clock, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>An operator can delete the channel's key to make all instances expire their entries.</summary>
    private async Task HandleAsync(KevaChange change, CancellationToken cancellation)
    {
        if (change.Kind != KevaChangeKind.Set || GapNotice.IsNotice(change.Value.Span))
        {
            await ExpireEntriesAsync(cancellation).ConfigureAwait(false);
        }
        else
        {
            var message = BackplaneMessage.FromByteArray(change.Value.ToArray());
            await entries.ForgetIfUnsharedAsync(message.CacheKey).ConfigureAwait(false);
            await DeliverAsync(message).ConfigureAwait(false);
            lateReads?.ExpireLater(message.CacheKey, message.Timestamp);
        }

        handled = change.Kind == KevaChangeKind.Set ? change.Revision : 0;
    }

    public ValueTask DeliverAsync(BackplaneMessage message) => options.IncomingMessageHandlerAsync?.Invoke(message) ?? default;

    /// <summary>Returns the revision from which to watch.</summary>
    private async Task<long> RecoverAsync(CancellationToken cancellation)
    {
        var (now, lastMessage) = await ReadPositionAsync(client, cancellation).ConfigureAwait(false);
        if (lastMessage != handled)
        {
            await ExpireEntriesAsync(cancellation).ConfigureAwait(false);
            handled = lastMessage;
        }

        LogResumed(Key);
        return now;
    }

    private async Task ExpireEntriesAsync(CancellationToken cancellation)
    {
        try
        {
            if (entries.Cache.DistributedCache is IObservableCache)
            {
                var now = client.Runtime.Clock.GetUtcNow().UtcTicks;
                lateReads?.ExpireLater(key: null, now);
                await entries.ExpireAllBeforeAsync(now, DeliverAsync).ConfigureAwait(false);
            }

            await entries.ExpireAllAsync(DeliverAsync, cancellation).ConfigureAwait(false);
            LogExpired(Key);
        }
        catch (InvalidOperationException exception) when (exception is not ObjectDisposedException)
        {
            // The application has turned tagging off.
            LogCannotExpire(Key, exception.Message);
        }
    }

    private void OnInterrupted(Exception exception)
    {
        LogInterrupted(isInterrupted ? LogLevel.Debug : LogLevel.Warning, Key, exception.Message);
        isInterrupted = true;
    }

    [LoggerMessage(EventId = 75, Message = "The cache gets no messages from {Key}, so its entries may be stale: {Reason}")]
    private partial void LogInterrupted(LogLevel level, string key, string reason);

    [LoggerMessage(76, LogLevel.Information, "The cache gets messages from {Key} again.")]
    private partial void LogResumed(string key);

    [LoggerMessage(77, LogLevel.Warning, "The cache may have missed messages from {Key}, so this instance has expired all entries.")]
    private partial void LogExpired(string key);

    [LoggerMessage(78, LogLevel.Error, "The cache may have missed messages from {Key}, and cannot expire its entries: {Reason}")]
    private partial void LogCannotExpire(string key, string reason);
}
