using Keva.Node.Gateway;
using Keva.Node.Group.State;
using Keva.Store;

namespace Keva.Node.State;

/// <summary>
/// Lists keys in pages. The time to build a page depends on the number of items on the page, not on the number of keys in the store. If a
/// delimiter groups keys under a common prefix, a single search in the tree of keys skips all keys of that group.
/// </summary>
public static class KeyListing
{
    public const int MaxLimit = KeyRange.MaxLimit;

    /// <summary>
    /// The maximum total size of the keys and values on a page. A page exceeds this size only if its first key and value alone are larger.
    /// </summary>
    private const int MaxPageBytes = 4 * 1024 * 1024;

    /// <summary>Returns a page for users. The caller must make sure that the state is recent enough.</summary>
    /// <param name="state">The state.</param>
    /// <param name="range">The keys.</param>
    /// <param name="clockIsBehindBy">How far the leader's time is ahead of this node's clock.</param>
    public static ListOutcome Of(StateMachine state, KeyRange range, TimeSpan clockIsBehindBy = default)
    {
        var limit = Math.Clamp(range.Limit, 1, MaxLimit);
        var keys = new List<ListedKey>();
        var prefixes = new List<ReadOnlyMemory<byte>>();
        ReadOnlyMemory<byte> last = default;
        ReadOnlyMemory<byte>? next = null;
        var pageBytes = 0L;
        var walk = new KeyWalk(state, range.Prefix.Span, range.After.Span, range.Delimiter.Span);
        while (walk.MoveNext())
        {
            pageBytes += walk.Name.Length + (range.WithValues && !walk.IsFolded ? walk.Record.Value.Length : 0);
            if (keys.Count + prefixes.Count == limit || (pageBytes > MaxPageBytes && !last.IsEmpty))
            {
                next = last;
                break;
            }

            last = walk.Name;
            if (walk.IsFolded)
            {
                prefixes.Add(last);
            }
            else
            {
                keys.Add(KeyOf(walk.Record, range.WithValues, clockIsBehindBy));
            }
        }

        return new ListOutcome { Keys = keys, Prefixes = prefixes, Next = next, StoreRevision = state.Revision };
    }

    private static ListedKey KeyOf(KeyValueRecord record, bool withValue, TimeSpan clockIsBehindBy) => new()
    {
        Key = record.Key,
        Value = withValue ? record.Value : default,
        ValueLength = record.Value.Length,
        ModRevision = record.ModRevision,
        CreateRevision = record.CreateRevision,
        Version = record.Version,
        EndsAt = record.Lifetime.EndDate - clockIsBehindBy,
        IsOfSession = record.Lifetime.Session != UInt128.Zero,
    };
}
