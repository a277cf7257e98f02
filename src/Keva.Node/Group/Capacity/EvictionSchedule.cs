using Keva.Raft;

namespace Keva.Node.Group.Capacity;

/// <summary>Decides when a leader evicts keys. One round of eviction ends before the next one begins.</summary>
/// <param name="bytesToEvict">Given the bytes that a write lacks, returns how many bytes the voters need to free.</param>
internal sealed class EvictionSchedule(Func<long, long> bytesToEvict)
{
    private static readonly TimeSpan RoundInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan IdleBackoff = TimeSpan.FromSeconds(1);

    private bool isSearching;
    private bool isProposed;
    private LogIndex lastProposed;
    private LogIndex searchedAt;
    private TimeSpan? lastAnswer;

    /// <summary>The applied index at which the last search began, if that search found no key to evict. Otherwise null.</summary>
    public LogIndex? FoundNothingAt { get; private set; }

    /// <summary>Whether a search may find keys. One that has found none says nothing about the keys that were added since.</summary>
    public bool MayFindVictims(LogIndex lastGrowth) => FoundNothingAt is not { } searched || searched < lastGrowth;

    /// <summary>Returns how many bytes to evict now; 0 for none. After any other result, call <see cref="OnFound"/>.</summary>
    /// <param name="shortfall">How many bytes a waiting write lacks.</param>
    public long Next(long shortfall, LogIndex applied, TimeSpan now)
    {
        var interval = FoundNothingAt is not null && shortfall == 0 ? IdleBackoff : RoundInterval;
        if (isSearching || isProposed || applied < lastProposed || now - lastAnswer < interval)
        {
            return 0;
        }

        FoundNothingAt = null;
        searchedAt = applied;
        var bytes = bytesToEvict(shortfall);
        isSearching = bytes > 0;
        return bytes;
    }

    public void OnFound(bool hasVictims, TimeSpan now)
    {
        isSearching = false;
        isProposed = hasVictims;
        FoundNothingAt = hasVictims ? null : searchedAt;
        lastAnswer = now;
    }

    /// <summary>Call this after the deletions have entered the log.</summary>
    public void OnFlushed(LogIndex last, bool leads)
    {
        lastProposed = isProposed ? last : lastProposed;
        lastProposed = leads ? lastProposed : LogIndex.Zero;
        isProposed = false;
    }
}
