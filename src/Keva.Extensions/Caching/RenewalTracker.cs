using System.Collections.Concurrent;

namespace Keva.Extensions.Caching;

/// <summary>
/// Remembers when this application last renewed each entry. When the limit on remembered renewals is reached, all of them are forgotten.
/// That is acceptable, because a forgotten renewal costs only one additional write.
/// </summary>
internal sealed class RenewalTracker
{
    private const int MaxCount = 50_000;

    private readonly ConcurrentDictionary<string, (long Revision, DateTimeOffset At)> latest = new(StringComparer.Ordinal);

    /// <summary>Returns whether to renew the entry now. If so, notes the renewal.</summary>
    public bool TryBegin(string key, long revision, CacheLifetime lifetime, DateTimeOffset now)
    {
        var renewed = latest.TryGetValue(key, out var known) && known.Revision == revision ? known.At : lifetime.Begun;
        if (!lifetime.IsRenewalDue(renewed, now))
        {
            return false;
        }

        if (latest.Count >= MaxCount)
        {
            latest.Clear();
        }

        latest[key] = (revision, now);
        return true;
    }
}
