using System.Collections.Concurrent;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Spaces;

/// <summary>
/// Remembers to which spaces this node has sent writes with an <c>Idempotency-Key</c>. Each Raft group stores the answers to its own
/// writes, so that a repeated write has no second effect.
/// </summary>
internal sealed class NumberedWrites(TimeProvider clock)
{
    private static readonly TimeSpan Kept = TimeSpan.FromMilliseconds(KeptAnswers.TimeToLive);

    private readonly ConcurrentDictionary<uint, (long First, long Last)> groups = new();

    /// <summary>The Raft groups of spaces in which the answers to this node's writes may still be stored.</summary>
    public IEnumerable<uint> Groups
    {
        get
        {
            foreach (var (group, (_, last)) in groups)
            {
                if (clock.GetElapsedTime(last) < Kept)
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

    /// <summary>Whether the transaction only deletes stored answers that their client no longer needs.</summary>
    public static bool OnlyForgets(Transaction transaction) =>
        transaction is { If.IsEmpty: true, Then.IsEmpty: false }
        && transaction.Then.All(step => step.Kind == StepKind.Delete && SystemKeys.IsAnswer(step.Key.Span));

    /// <summary>
    /// Notes that this node sends a write with an idempotency key to the space. Returns whether the cluster's main Raft group (group 0) may
    /// have applied the same write before the space existed.
    /// </summary>
    public bool Note(Space space)
    {
        var now = clock.GetTimestamp();
        var (first, _) = groups.AddOrUpdate(space.Group, static (_, now) => (now, now), static (_, known, now) => (known.First, now), now);
        return clock.GetElapsedTime(first, now) < Kept;
    }
}
