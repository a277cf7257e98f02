using System.Collections.Concurrent;
using System.Numerics;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Idempotency;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>
/// Remembers to which spaces this node has sent writes with an <c>Idempotency-Key</c>. Each Raft group keeps idempotency records for its
/// own writes, so that a repeated write has no second effect.
/// </summary>
internal sealed class IdempotentWrites(TimeProvider clock)
{
    private const int Slots = 16_384;

    private static readonly TimeSpan Retention = TimeSpan.FromMilliseconds(KeptAnswers.TimeToLive);

    private readonly ConcurrentDictionary<uint, (long First, long Last)> groups = new();

    // The latest writes: each slot has the hash of an idempotency key in its upper half, and the write's group in its lower half.
    private ulong[]? latest;

    /// <summary>The Raft groups of spaces that may still have idempotency records of this node's writes.</summary>
    public IEnumerable<uint> Groups
    {
        get
        {
            foreach (var (group, (_, last)) in groups)
            {
                if (clock.GetElapsedTime(last) < Retention)
                {
                    yield return group;
                }
                else
                {
                    groups.TryRemove(group, out _);
                }
            }
        }
    }

    /// <summary>Whether the transaction only deletes idempotency records that their client no longer needs.</summary>
    public static bool OnlyForgets(Transaction transaction) =>
        transaction is { If.IsEmpty: true, Then.IsEmpty: false }
        && transaction.Then.All(step => step.Kind == StepKind.Delete && SystemKeys.IsAnswer(step.Key.Span));

    /// <summary>
    /// The group that got the write with this idempotency record; null if this node did not send it, or has forgotten it.
    /// </summary>
    public uint? GroupOf(ReadOnlySpan<byte> recordKey) =>
        HashOf(recordKey) is var hash && latest?[hash % Slots] is { } slot && slot >> 32 == hash ? (uint)slot : null;

    /// <summary>
    /// Remembers for a while which group gets a write. A hash collision only lets an idempotency record live until it expires.
    /// </summary>
    public void Remember(ReadOnlySpan<byte> idempotencyKey, uint group)
    {
        var hash = HashOf(SystemKeys.Answer(idempotencyKey));
        (latest ??= new ulong[Slots])[hash % Slots] = ((ulong)hash << 32) | group;
    }

    /// <summary>
    /// Records that this node sends a write with an idempotency key to the space. Returns whether the cluster's main Raft group (group 0)
    /// may have applied the same write before the space existed.
    /// </summary>
    public bool RecordWrite(Space space)
    {
        var now = clock.GetTimestamp();
        var (first, _) = groups.AddOrUpdate(space.Group, static (_, now) => (now, now), static (_, known, now) => (known.First, now), now);
        return clock.GetElapsedTime(first, now) < Retention;
    }

    private static uint HashOf(ReadOnlySpan<byte> key)
    {
        var hash = uint.MaxValue;
        foreach (var next in key)
        {
            hash = BitOperations.Crc32C(hash, next);
        }

        return hash;
    }
}
