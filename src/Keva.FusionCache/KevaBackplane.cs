using Keva.Client;
using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Keva.FusionCache;

/// <summary>
/// A channel is one key, which each message overwrites. A watch reports every value of a key, in whichever Raft group the key is. So the
/// channel never grows, and the key's revision shows whether a subscriber has missed a message.
/// </summary>
internal sealed class KevaBackplane(KevaClient client, string keyPrefix, Func<IFusionCache> cache, ILogger logger) : IFusionCacheBackplane
{
    // A full store takes a value only if it is no longer than the old one. So all but very long messages are padded to this size.
    private const int MinMessageBytes = 512;

    // FusionCache repeats a failed message by itself.
    private readonly KevaClient impatient = client.WithTimeout(TimeSpan.FromSeconds(2));

    private Subscription? subscription;

    public void Subscribe(BackplaneSubscriptionOptions options) => Blocking.Wait(() => StartAsync(impatient.OnCallingThread(), options));

    public ValueTask SubscribeAsync(BackplaneSubscriptionOptions options) => new(StartAsync(impatient, options));

    public void Unsubscribe() => Interlocked.Exchange(ref subscription, null)?.Dispose();

    public ValueTask UnsubscribeAsync()
    {
        Unsubscribe();
        return ValueTask.CompletedTask;
    }

    public void Publish(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default) =>
        Blocking.Wait(() => SendAsync(impatient.OnCallingThread(), message, token));

    public ValueTask PublishAsync(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default) =>
        new(SendAsync(impatient, message, token));

    private Task StartAsync(KevaClient asking, BackplaneSubscriptionOptions options)
    {
        var started = new Subscription(client, keyPrefix + options.ChannelName, options, cache, logger);
        client.DeclareRight($"write:{keyPrefix}*");
        Interlocked.Exchange(ref subscription, started)?.Dispose();
        return started.StartAsync(asking);
    }

    private Task SendAsync(KevaClient asking, BackplaneMessage message, CancellationToken cancellation)
    {
        var key = subscription?.Key ?? throw new InvalidOperationException("The backplane has no subscription.");
        var bytes = BackplaneMessage.ToByteArray(message);
        Array.Resize(ref bytes, Math.Max(bytes.Length, MinMessageBytes));

        // The client would batch plain sets, and each message needs its own revision.
        return asking.TransactAsync(new KevaTransaction { Then = [KevaCommand.Set(key, bytes)] }, cancellation);
    }
}
