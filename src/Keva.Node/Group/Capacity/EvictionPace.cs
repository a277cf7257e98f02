using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Group.Capacity;

/// <summary>Decides when a leader evicts keys, and how many bytes. One round of eviction ends before the next one begins.</summary>
internal sealed class EvictionPace
{
    /// <summary>Eviction begins above this share of the limit.</summary>
    public const double BeginsAt = 0.9;

    // A round frees a little more than necessary, so that not every write causes a round.
    private const double EndsAt = 0.88;

    private static readonly TimeSpan BetweenRounds = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan AfterFindingNothing = TimeSpan.FromSeconds(1);

    private bool isSearching;
    private bool isProposed;
    private LogIndex lastProposed;
    private TimeSpan notBefore;

    /// <summary>Whether the last search has found no key to evict.</summary>
    public bool IsExhausted { get; private set; }

    /// <summary>Returns how many bytes to evict now; 0 for none. After any other result, call <see cref="OnFound"/>.</summary>
    /// <param name="fullest">The voter with the least room.</param>
    /// <param name="shortfall">How many bytes a waiting write lacks.</param>
    public long Next(NodeCapacity fullest, long shortfall, LogIndex applied, TimeSpan now)
    {
        if (isSearching || isProposed || applied < lastProposed || now < notBefore)
        {
            return 0;
        }

        IsExhausted = false;
        var bytes = Math.Max(shortfall, fullest.BytesAbove(BeginsAt) > 0 ? fullest.BytesAbove(EndsAt) : 0);
        isSearching = bytes > 0;
        return bytes;
    }

    public void OnFound(bool hasVictims, TimeSpan now)
    {
        (isSearching, isProposed, IsExhausted) = (false, hasVictims, !hasVictims);
        notBefore = now + (hasVictims ? BetweenRounds : AfterFindingNothing);
    }

    /// <summary>Call this after the deletions have entered the log.</summary>
    public void OnFlushed(LogIndex last, bool leads)
    {
        lastProposed = !leads ? LogIndex.Zero : isProposed ? last : lastProposed;
        isProposed = false;
    }
}
