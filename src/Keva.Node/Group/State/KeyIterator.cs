using Keva.Store;

namespace Keva.Node.Group.State;

/// <summary>Returns the records that the keys of the interval had at some earlier revision, in order.</summary>
internal delegate IEnumerable<KeyValueRecord> PastRecords(KeyInterval keys);

/// <summary>
/// Iterates over the keys that begin with a prefix, in byte order. If a delimiter is given, keys that are identical up to the next
/// delimiter are returned as one item, like a directory. Such an item is called a folded name, and a "name" is either a key or a folded
/// name. A folded name costs only one search in the tree of keys, however many keys it stands for.
/// </summary>
internal ref struct KeyIterator
{
    private readonly StateMachine state;
    private readonly PastRecords? past;
    private readonly ReadOnlySpan<byte> prefix;
    private readonly ReadOnlySpan<byte> after;
    private readonly ReadOnlySpan<byte> delimiter;
    private readonly KeyInterval? bounds;
    private IEnumerator<KeyValueRecord>? records;
    private int foldedLength;
    private bool isDone;

    /// <param name="state">The state. It must not change during the iteration.</param>
    /// <param name="past">The keys at an earlier revision; null for the current keys.</param>
    /// <param name="prefix">The prefix that the keys must have; empty for all keys.</param>
    /// <param name="after">The iteration begins with the first name after this one; empty to begin with the first name.</param>
    /// <param name="delimiter">
    /// If a key contains this delimiter after the prefix, its folded name ends with the first such delimiter. Empty for no folding.
    /// </param>
    /// <param name="bounds">Keys outside of this interval are left out; null for no bounds.</param>
    public KeyIterator(
        StateMachine state,
        PastRecords? past,
        ReadOnlySpan<byte> prefix,
        ReadOnlySpan<byte> after,
        ReadOnlySpan<byte> delimiter,
        KeyInterval? bounds = null)
    {
        this.bounds = bounds;
        this.state = state;
        this.past = past;
        this.prefix = prefix;
        this.after = after;
        this.delimiter = delimiter;

        // If 'after' begins with a folded name, the iteration skips all keys that begin with this name.
        if (after.StartsWith(prefix) && FoldedLengthOf(after) is > 0 and var length)
        {
            SeekPast(after[..length]);
        }
        else
        {
            records = From(after.SequenceCompareTo(prefix) > 0 ? after : prefix);
        }
    }

    /// <summary>The key. For a folded name, the first of its keys.</summary>
    public KeyValueRecord Record { get; private set; }

    /// <summary>Whether the name stands for many keys.</summary>
    public readonly bool IsFolded => foldedLength > 0;

    public readonly ReadOnlyMemory<byte> Name => IsFolded ? Record.Key[..foldedLength] : Record.Key;

    public bool MoveNext()
    {
        if (IsFolded)
        {
            SeekPast(Name.Span);
        }

        while (!isDone && records!.MoveNext())
        {
            Record = records.Current;
            var key = Record.Key.Span;
            if (!key.StartsWith(prefix) || (prefix.IsEmpty && SystemKeys.Contains(key)) || bounds?.EndsAfter(key) == false)
            {
                break;
            }

            if (!key.SequenceEqual(after))
            {
                foldedLength = FoldedLengthOf(key);
                return true;
            }
        }

        isDone = true;
        foldedLength = 0;
        return false;
    }

    private readonly IEnumerator<KeyValueRecord> From(ReadOnlySpan<byte> key)
    {
        key = bounds is { Start: var start } && start.Span.SequenceCompareTo(key) > 0 ? start.Span : key;
        return (past?.Invoke((bounds ?? KeyInterval.UserKeys) with { Start = key.ToArray() }) ?? state.From(key)).GetEnumerator();
    }

    private readonly int FoldedLengthOf(ReadOnlySpan<byte> key)
    {
        var at = delimiter.IsEmpty ? -1 : key[prefix.Length..].IndexOf(delimiter);
        return at < 0 ? 0 : prefix.Length + at + delimiter.Length;
    }

    /// <summary>Continues with the first key that is greater than all keys that begin with the name.</summary>
    private void SeekPast(ReadOnlySpan<byte> name)
    {
        var last = name.LastIndexOfAnyExcept(byte.MaxValue);
        if (last < 0)
        {
            isDone = true;
            return;
        }

        var successor = name[..(last + 1)].ToArray();
        successor[last]++;
        records = From(successor);
    }
}
