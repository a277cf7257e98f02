using Keva.Client;
using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Keva.FusionCache;

/// <summary>
/// A channel is one key, which each message overwrites. A watch reports every value of a key, in whichever Raft group the key is. So the
/// channel never grows, and the key's revision shows whether a subscriber has missed a message.
/// </summary>
internal sealed class KevaBackplane : IFusionCacheBackplane
{
    // A full store takes a value only if it is no longer than the old one. So all but very long messages are padded to this size.
    private const int MinMessageBytes = 512;

    // FusionCache repeats a failed message by itself.
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    private readonly KevaClient client;
    private readonly KevaClient impatient;
    private readonly string keyPrefix;
    private readonly LocalEntries entries;
    private readonly ILogger logger;
    private readonly FailedChanges failed;
    private readonly LateReads? lateReads;
    private Subscription? subscription;

    /// <param name="sharedCache">Keva's cache; null if the application has none.</param>
    public KevaBackplane(KevaClient client, string keyPrefix, LocalEntries entries, IObservableCache? sharedCache, ILogger logger)
    {
        this.client = client;
        this.keyPrefix = keyPrefix;
        this.entries = entries;
        this.logger = logger;
        impatient = client.WithTimeout(RequestTimeout);
        failed = new FailedChanges(entries, bytes => WriteAsync(impatient, bytes, CancellationToken.None), client.Runtime.Clock, logger);
        if (sharedCache is not null)
        {
            lateReads = new LateReads(entries, message => Subscribed.DeliverAsync(message), sharedCache.MaxReadTime, client.Runtime.Clock);
            sharedCache.CollectionChanged += (_, _) => failed.OnUnannounced(settle: null);
            sharedCache.SetFailed += OnSetFailed;
            sharedCache.ReadFailed += OnReadFailed;
        }

        client.DeclareRight($"write:{keyPrefix}*");
    }

    private Subscription Subscribed => subscription ?? throw new ObjectDisposedException(null, "The backplane has no subscription.");

    public void Subscribe(BackplaneSubscriptionOptions options) => Wait(() => StartAsync(impatient.OnCallingThread(), options));

    public ValueTask SubscribeAsync(BackplaneSubscriptionOptions options) => new(StartAsync(impatient, options));

    public void Unsubscribe() => Interlocked.Exchange(ref subscription, null)?.Dispose();

    public ValueTask UnsubscribeAsync()
    {
        Unsubscribe();
        return ValueTask.CompletedTask;
    }

    public void Publish(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default) =>
        Wait(() => SendAsync(impatient.OnCallingThread(), message, token));

    public ValueTask PublishAsync(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default) =>
        new(SendAsync(impatient, message, token));

    private string? KeyOf(object? sharedCache, CacheFailure failure) =>
        subscription is not null && entries.FindKey(failure.Key) is { } key && entries.Cache.DistributedCache == sharedCache ? key : null;

    private void OnSetFailed(object? sharedCache, CacheFailure failure)
    {
        if (KeyOf(sharedCache, failure) is { } key)
        {
            ((IObservableCache)sharedCache!).Unrepeatable.Add(failure.Key, failure.Value);
            entries.NoteFailure(key);
            failed.OnSetFailed(key, failure);
        }
    }

    /// <summary>If FusionCache cannot read a tag's entry, it assumes for days that the tag was never removed.</summary>
    private void OnReadFailed(object? sharedCache, CacheFailure failure)
    {
        if (KeyOf(sharedCache, failure) is { } key && entries.Names.TagOf(key) is not null)
        {
            lateReads!.ExpireLater(key, client.Runtime.Clock.GetUtcNow().UtcTicks);
        }
    }

    private void Wait(Func<Task> work) => client.Runtime.Wait(Blocking.Start(work));

    private Task StartAsync(KevaClient asking, BackplaneSubscriptionOptions options)
    {
        var started = new Subscription(client, keyPrefix + options.ChannelName, options, entries, lateReads, logger);
        Interlocked.Exchange(ref subscription, started)?.Dispose();
        return started.StartAsync(asking);
    }

    private async Task SendAsync(KevaClient asking, BackplaneMessage message, CancellationToken cancellation)
    {
        try
        {
            await WriteAsync(asking, BackplaneMessage.ToByteArray(message), cancellation).ConfigureAwait(false);
        }
        catch (KevaException exception)
        {
            if (message is { Action: BackplaneMessageAction.EntrySet, CacheKey: { } key })
            {
                entries.NoteFailure(key);
            }

            failed.OnUnannounced(impatient.SettlerOf(exception));
            throw;
        }
    }

    private Task WriteAsync(KevaClient asking, byte[] bytes, CancellationToken cancellation)
    {
        var key = Subscribed.Key;
        Array.Resize(ref bytes, Math.Max(bytes.Length, MinMessageBytes));

        // The client would batch plain sets, and each message needs its own revision.
        return asking.TransactAsync(new KevaTransaction { Then = [KevaCommand.Set(key, bytes)] }, cancellation);
    }
}
