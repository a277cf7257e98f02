using System.Collections.Specialized;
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
    private readonly GapNotice notice;
    private Subscription? subscription;

    /// <param name="sharedCache">Keva's cache reports its late removals, which FusionCache has not announced. Null for none.</param>
    public KevaBackplane(KevaClient client, string keyPrefix, LocalEntries entries, INotifyCollectionChanged? sharedCache, ILogger logger)
    {
        this.client = client;
        this.keyPrefix = keyPrefix;
        this.entries = entries;
        this.logger = logger;
        impatient = client.WithTimeout(RequestTimeout);
        notice = new GapNotice(bytes => WriteAsync(impatient, bytes, CancellationToken.None), client.Runtime.Clock);
        sharedCache?.CollectionChanged += (_, _) => notice.Owe();
        client.DeclareRight($"write:{keyPrefix}*");
    }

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

    private void Wait(Func<Task> work) => client.Runtime.Wait(Blocking.Start(work));

    private Task StartAsync(KevaClient asking, BackplaneSubscriptionOptions options)
    {
        var started = new Subscription(client, keyPrefix + options.ChannelName, options, entries, logger);
        Interlocked.Exchange(ref subscription, started)?.Dispose();
        return started.StartAsync(asking);
    }

    private async Task SendAsync(KevaClient asking, BackplaneMessage message, CancellationToken cancellation)
    {
        try
        {
            await WriteAsync(asking, BackplaneMessage.ToByteArray(message), cancellation).ConfigureAwait(false);
        }
        catch (KevaException)
        {
            notice.Owe();
            throw;
        }
    }

    private Task WriteAsync(KevaClient asking, byte[] bytes, CancellationToken cancellation)
    {
        var key = subscription?.Key ?? throw new InvalidOperationException("The backplane has no subscription.");
        Array.Resize(ref bytes, Math.Max(bytes.Length, MinMessageBytes));

        // The client would batch plain sets, and each message needs its own revision.
        return asking.TransactAsync(new KevaTransaction { Then = [KevaCommand.Set(key, bytes)] }, cancellation);
    }
}
