using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store;

namespace Keva.Node.Group.Capacity;

/// <summary>The quota that a write would exceed.</summary>
/// <param name="IsFinal">False if room may come soon, so that the client should try again.</param>
internal sealed record QuotaRefusal(string Prefix, MemberCapacity Fullest, bool IsFinal);

/// <summary>
/// The part of a <see cref="WriteGate"/> that concerns quotas. A write never waits for room here, because the writes of all other
/// applications would wait behind it.
/// </summary>
internal sealed class QuotaGate(QuotaMonitor voters, NodeMemory.Account memory)
{
    private readonly Queue<(LogIndex Last, int Quota, long Bytes)> reservations = new();
    private readonly long[] reservedSinceFlush = new long[memory.Node.QuotaPrefixes.Length];
    private readonly long[] shortfalls = new long[memory.Node.QuotaPrefixes.Length];
    private readonly LogIndex[] lastGrowth = new LogIndex[memory.Node.QuotaPrefixes.Length];
    private readonly Allowance[] allowances = [.. memory.Node.QuotaPrefixes.Select(_ => new Allowance())];

    /// <summary>Whether evicting keys may soon make room in a quota, given the last entry that has added to the quota.</summary>
    public required Func<int, LogIndex, bool> MayEvict { get; init; }

    private int Count => shortfalls.Length;

    /// <summary>Returns how many bytes eviction must free for the writes that were refused since the last call.</summary>
    public long TakeShortfall(int quota) => Interlocked.Exchange(ref shortfalls[quota], 0);

    /// <summary>If the proposals are far from all quotas, counts them as in flight. Otherwise the store must measure them.</summary>
    public bool TryReserveEstimates(IReadOnlyList<Proposal> proposals)
    {
        Span<long> estimates = stackalloc long[Count];
        for (var quota = 0; quota < Count; quota++)
        {
            for (var i = 0; i < proposals.Count; i++)
            {
                estimates[quota] += Growth.EstimateBelow(memory.Node.QuotaPrefixes[quota], proposals[i].Payload);
            }

            if (estimates[quota] > 0 && estimates[quota] > UnreservedBytesOf(quota) / 2)
            {
                return false;
            }
        }

        for (var quota = 0; quota < Count; quota++)
        {
            Reserve(quota, estimates[quota]);
        }

        return true;
    }

    /// <summary>Counts a command that an earlier leader has admitted.</summary>
    public void ReserveEstimate(ReadOnlyMemory<byte> payload)
    {
        for (var quota = 0; quota < Count; quota++)
        {
            Reserve(quota, Growth.EstimateBelow(memory.Node.QuotaPrefixes[quota], payload));
        }
    }

    /// <summary>Returns null if all quotas take a measured write.</summary>
    public QuotaRefusal? Check(Growth growth)
    {
        QuotaRefusal? refusal = null;
        for (var quota = 0; quota < Count; quota++)
        {
            var own = growth.ByPrefix?[quota] ?? default;
            if (own.ForQuota <= 0 || own.ForQuota <= UnreservedBytesOf(quota))
            {
                continue;
            }

            var free = voters.Fullest(quota).Capacity.FreeBytes;
            var room = own.Data == 0 ? AllowanceOf(quota, own) : free;
            if (own.ForQuota <= room - memory.Node.ReservedQuotaBytes[quota])
            {
                continue;
            }

            refusal = Refuse(quota, own.ForQuota, room);
            if (refusal.IsFinal)
            {
                break;
            }
        }

        return refusal;
    }

    /// <summary>Counts a measured write as in flight until the store has applied it.</summary>
    public void Reserve(Growth growth)
    {
        for (var quota = 0; quota < Count; quota++)
        {
            Reserve(quota, growth.ByPrefix?[quota].ForQuota ?? 0);
        }
    }

    /// <summary>Call this after the passed writes have entered the log.</summary>
    public void OnFlushed(LogIndex last, bool leads)
    {
        for (var quota = 0; quota < Count; quota++)
        {
            if (reservedSinceFlush[quota] > 0)
            {
                reservations.Enqueue((last, quota, reservedSinceFlush[quota]));
                reservedSinceFlush[quota] = 0;
                lastGrowth[quota] = last;
            }
        }

        if (!leads)
        {
            Array.Clear(lastGrowth);
            Array.ForEach(allowances, allowance => allowance.Reset());
        }
    }

    /// <summary>The usage of the group now includes the entries up to this index.</summary>
    public void Release(LogIndex applied)
    {
        while (reservations.TryPeek(out var first) && first.Last <= applied)
        {
            reservations.Dequeue();
            memory.ReservedQuotaBytes[first.Quota] -= first.Bytes;
        }
    }

    private long UnreservedBytesOf(int quota) => voters.Fullest(quota).Capacity.FreeBytes - memory.Node.ReservedQuotaBytes[quota];

    private void Reserve(int quota, long bytes)
    {
        reservedSinceFlush[quota] += bytes;
        memory.ReservedQuotaBytes[quota] += bytes;
    }

    /// <summary>Counts from the quota, so that a new leader grants no second allowance. But the quota may have been lowered.</summary>
    private long AllowanceOf(int quota, Growth growth)
    {
        var size = memory.Node.Budgets.Quotas[quota].AllowanceBytes;
        var free = voters.Fullest(quota).Capacity.FreeBytes;
        var excess = Math.Max(0, -free);
        return Math.Max(0, free) + allowances[quota].BytesFor(growth, size, excess, start: excess <= size ? 0 : excess);
    }

    private QuotaRefusal Refuse(int quota, long bytes, long room)
    {
        var fullest = voters.Fullest(quota);
        var lacking = bytes - room;
        var awaitsEviction = bytes <= fullest.Capacity.MaxBytes / 2 && MayEvict(quota, lastGrowth[quota]);
        shortfalls[quota] = Math.Max(shortfalls[quota], awaitsEviction ? lacking : 0);

        // If only reservations are in the way, they may turn out to be too high.
        return new QuotaRefusal(memory.Node.Budgets.Quotas[quota].Prefix, fullest, IsFinal: lacking > 0 && !awaitsEviction);
    }
}
