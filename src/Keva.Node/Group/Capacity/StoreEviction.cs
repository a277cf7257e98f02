using Keva.Node.Platform.Memory;
using Keva.Store;

namespace Keva.Node.Group.Capacity;

/// <summary>The store's part in eviction: picks the keys to evict, and counts the evictable bytes. Both scans run in slices.</summary>
internal sealed class StoreEviction(NodeMemory.Account memory, TimeProvider clock)
{
    // One scan for keys to evict picks this fraction of the limit.
    private const int ScansPerLimit = 32;

    private readonly EvictableCounter evictable = new(memory.Node.Budgets.EvictPrefixes);
    private EvictionCandidates candidates = new(memory.Node.Budgets.EvictPrefixes);
    private long revisionAtLastTick = long.MaxValue;

    public void Tick(long revision)
    {
        candidates.ClearIfUnused();
        revisionAtLastTick = revision;
    }

    public void ClearCandidates() => candidates = new EvictionCandidates(memory.Node.Budgets.EvictPrefixes);

    /// <summary>Returns null if the scan needs another call.</summary>
    public VictimsFound? FindVictims(StateMachine state, long bytes)
    {
        if (candidates.Take(state, bytes, memory.Node.Budgets.MaxDataBytes / ScansPerLimit) is not { } deletions)
        {
            return null;
        }

        foreach (var victim in deletions.SelectMany(deletion => deletion.If))
        {
            memory.CountVictim(isNew: victim.Revision > revisionAtLastTick);
        }

        return new VictimsFound([.. deletions.Select(deletion => deletion.Encode(default))]);
    }

    /// <summary>Returns the time after which to call <see cref="ContinueCount"/>; null if no new count is needed.</summary>
    public TimeSpan? ScheduleCount(SpaceTable spaces)
    {
        // The count decides which of the node's groups must evict, so a node with one group needs none.
        var isNeeded = !memory.Node.Budgets.EvictPrefixes.IsEmpty && (memory.Node.GroupCount > 1 || !spaces.IsEmpty);
        return isNeeded ? evictable.Schedule(clock.GetElapsedTime(0)) : null;
    }

    /// <summary>Returns null if the count needs another call.</summary>
    public EvictableBytes? ContinueCount(StateMachine state, DateTimeOffset logTime) =>
        evictable.Continue(state, logTime, clock.GetElapsedTime(0));
}
