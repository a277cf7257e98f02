using Keva.Client;
using Keva.Extensions;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Logging;

namespace Keva.AspNetCore.OutputCaching;

/// <summary>
/// Stores each page and each tag as a key that expires. A page is valid while the keys of all its tags have the revisions that the page has
/// noted. So an eviction deletes one key, however many pages have the tag, and a tag that is gone for any other reason is safe, too.
/// </summary>
internal sealed partial class KevaOutputCacheStore : IOutputCacheStore
{
    private const int MaxNameBytes = 2048;

    private static readonly TimeSpan MaxPageTime = TimeSpan.FromDays(180);

    private readonly KevaClient patient;
    private readonly KevaClient client;
    private readonly ClusterCircuitBreaker breaker;
    private readonly ILogger logger;
    private readonly string prefix;
    private readonly WarningThrottle warnings = new();

    public KevaOutputCacheStore(KevaClient client, KevaOutputCacheOptions options, ILogger logger)
    {
        this.client = client.WithTimeout(options.Timeout);
        this.logger = logger;
        patient = client;
        prefix = options.KeyPrefix;
        client.DeclareRight($"write:{prefix}*");
        breaker = new ClusterCircuitBreaker("the output cache", () => this.client.GetAsync(PageKey("")), TimeProvider.System, logger);
    }

    public async ValueTask<byte[]?> GetAsync(string key, CancellationToken cancellationToken)
    {
        try
        {
            return await breaker.CallAsync(() => ReadAsync(PageKey(key), cancellationToken), addsData: false).ConfigureAwait(false);
        }
        catch (KevaException exception)
        {
            Warn(exception);
            return null;
        }
    }

    public async ValueTask SetAsync(string key, byte[] value, string[]? tags, TimeSpan validFor, CancellationToken cancellationToken)
    {
        var time = TimeSpan.FromTicks(Math.Clamp(validFor.Ticks, TimeSpan.TicksPerMillisecond, MaxPageTime.Ticks));
        try
        {
            await breaker.CallAsync(() => WriteAsync(PageKey(key), value, tags ?? [], time, cancellationToken)).ConfigureAwait(false);
        }
        catch (KevaException exception)
        {
            Warn(exception);
        }
    }

    /// <summary>Has the client's whole timeout, because a failed eviction is the caller's problem.</summary>
    public async ValueTask EvictByTagAsync(string tag, CancellationToken cancellationToken) =>
        await patient.DeleteAsync(TagKey(tag), cancellationToken).ConfigureAwait(false);

    private string PageKey(string name) => $"{prefix}pages/{SafeName.Of(name, MaxNameBytes)}";

    private string TagKey(string name) => $"{prefix}tags/{SafeName.Of(name, MaxNameBytes)}";

    private async Task<byte[]?> ReadAsync(string key, CancellationToken cancellation)
    {
        var entry = await client.GetAsync(key, cancellation).ConfigureAwait(false);
        if (entry is null || StoredPage.Parse(entry.Value) is not { } page)
        {
            return null;
        }

        var tags = await Task.WhenAll(page.Tags.Select(tag => client.GetAsync(tag.Key, cancellation))).ConfigureAwait(false);
        return page.Tags.Zip(tags).All(pair => pair.First.Revision == pair.Second?.Revision) ? page.Content : null;
    }

    private async Task<long> WriteAsync(string key, byte[] content, string[] tags, TimeSpan time, CancellationToken cancellation)
    {
        var kept = await Task.WhenAll(tags.Distinct(StringComparer.Ordinal).Select(tag => KeepTagAsync(TagKey(tag), time, cancellation)))
            .ConfigureAwait(false);
        return await client.SetAsync(key, new StoredPage(kept, content).ToBytes(), time, cancellation).ConfigureAwait(false);
    }

    /// <summary>Makes the tag's key outlive a page. A new time to live keeps the key's revision.</summary>
    private async Task<PageTag> KeepTagAsync(string key, TimeSpan pageTime, CancellationToken cancellation)
    {
        // A list rounds the time up to seconds. Twice the time saves a write for the following pages.
        var needed = pageTime + TimeSpan.FromSeconds(2);
        while (true)
        {
            var page = await client.ListPageAsync(new KevaRange { Prefix = key, Limit = 1 }, cancellation).ConfigureAwait(false);
            if (page.Keys is [var tag] && tag.Key == key)
            {
                if (tag.TimeToLive >= needed
                    || await client.TryTouchAsync(key, 2 * needed, tag.Revision, cancellation).ConfigureAwait(false))
                {
                    return new PageTag(key, tag.Revision);
                }
            }
            else if (await client.TrySetAsync(key, "", ifRevision: 0, 2 * needed, cancellation).ConfigureAwait(false) is { } revision)
            {
                return new PageTag(key, revision);
            }
        }
    }

    private void Warn(KevaException exception)
    {
        if (warnings.TryWarn())
        {
            LogUncached(exception.Message);
        }
    }

    [LoggerMessage(79, LogLevel.Warning, "Some pages are served without the output cache: {Reason}")]
    private partial void LogUncached(string reason);
}
