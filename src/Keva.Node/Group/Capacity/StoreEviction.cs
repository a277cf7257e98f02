using Keva.Node.Memory;
using Keva.Store;
using Keva.Store.Spaces;

namespace Keva.Node.Group.Capacity;

/// <summary>The store's part in eviction: picks the keys to evict, and counts the evictable bytes. Both scans run in slices.</summary>
internal sealed class StoreEviction(NodeMemory.Account memory, TimeProvider clock)
{
    // One scan for keys to evict picks this fraction of the limit.
    private const int ScansPerLimit = 32;

    private readonly EvictableCounter evictable = new(memory.Node.Budgets.EvictPrefixes);

    // The first item is for the whole store, and the others are for the quotas.
    private EvictionCandidates[] candidates = NoCandidates(memory.Node.Budgets);
    private long revisionAtLastTick = long.MaxValue;

    public void Tick(long revision)
    {
        Array.ForEach(candidates, some => some.ClearIfUnused());
        revisionAtLastTick = revision;
    }

    public void ClearCandidates() => candidates = NoCandidates(memory.Node.Budgets);

    /// <summary>Returns null if the scan needs another call.</summary>
    public VictimsFound? FindVictims(StateMachine state, FindVictims wanted)
    {
        var budgets = memory.Node.Budgets;
        var (source, limit) = wanted.Quota is { } quota
            ? (candidates[quota + 1], budgets.Quotas[quota].MaxBytes)
            : (candidates[0], budgets.MaxDataBytes);
        if (source.Take(state, wanted.Bytes, limit / ScansPerLimit) is not { } deletions)
        {
            return null;
        }

        foreach (var victim in deletions.SelectMany(deletion => deletion.If))
        {
            memory.CountVictim(isNew: victim.Revision > revisionAtLastTick);
        }

        return new VictimsFound([.. deletions.Select(deletion => deletion.Encode(default))], wanted.Quota);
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

    private static EvictionCandidates[] NoCandidates(MemoryBudgets budgets) =>
    [
        new(budgets.EvictPrefixes),
        .. budgets.Quotas.Select(quota => new EvictionCandidates(quota.EvictableAmong(budgets.EvictPrefixes))),
    ];
}
