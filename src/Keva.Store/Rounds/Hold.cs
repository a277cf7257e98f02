using Keva.Store.Commands;
using Keva.Store.Layouts;

namespace Keva.Store.Rounds;

/// <summary>
/// The keys that a participant has prepared for a round. Until the round is resolved, nobody else writes, expires or moves them. A group
/// has at most one hold, so rounds cannot deadlock. Any thread may read a hold.
/// </summary>
internal sealed class Hold
{
    private readonly KeyValueMap index = new();

    public Hold(long round, long revision, IEnumerable<ReadOnlyMemory<byte>> keys, IReadOnlyList<ReadOnlyMemory<byte>> prefixes)
    {
        foreach (var key in keys)
        {
            index.Put(KeyValueRecord.KeyOnly(key.Span));
        }

        Round = round;
        Revision = revision;
        Keys = [.. index.All().Select(entry => entry.Key)];
        Prefixes = prefixes;
    }

    public long Round { get; }

    /// <summary>The held keys are known up to this revision. The round may change them at any later one.</summary>
    public long Revision { get; }

    /// <summary>Keys of users, of idempotency records, and of sessions that may end. They are sorted and distinct.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Keys { get; }

    public IReadOnlyList<ReadOnlyMemory<byte>> Prefixes { get; }

    public IEnumerable<ReadOnlyMemory<byte>> UserKeys => Keys.Where(key => !SystemKeys.Contains(key.Span));

    /// <summary>Adds the keys of the sessions that may end. They can be many, so neither the vote nor the state lists them.</summary>
    public Hold WithKeysOfSessions(LifetimeIndex lifetimes)
    {
        var bound = Keys.SelectMany(key => SystemKeys.IsSession(key.Span, out var session) ? lifetimes.KeysOf(session) : []).ToArray();
        return bound.Length == 0 ? this : new Hold(Round, Revision, Keys.Concat(bound), Prefixes);
    }

    /// <summary>Whether the key is held by its name, and not only through a prefix.</summary>
    public bool Names(ReadOnlySpan<byte> key) => index.TryGet(key, out _);

    public bool Contains(ReadOnlySpan<byte> key)
    {
        for (var i = 0; i < Prefixes.Count; i++)
        {
            if (key.StartsWith(Prefixes[i].Span))
            {
                return true;
            }
        }

        return Names(key);
    }

    /// <summary>Whether a user's key with this prefix is held.</summary>
    public bool Overlaps(ReadOnlySpan<byte> prefix)
    {
        for (var i = 0; i < Prefixes.Count; i++)
        {
            if (prefix.StartsWith(Prefixes[i].Span) || Prefixes[i].Span.StartsWith(prefix))
            {
                return true;
            }
        }

        return index.FirstOf(prefix) is { IsNone: false } first && !SystemKeys.Contains(first.KeySpan);
    }

    public bool Blocks(Transaction transaction) =>
        transaction.If.Any(condition => Contains(condition.Key.Span))
        || transaction.Then.Concat(transaction.Else)
            .Any(step => step.Form.Target == StepTarget.Prefix ? Overlaps(step.Key.Span) : Contains(step.Key.Span))
        || (!transaction.IdempotencyKey.IsEmpty && Names(SystemKeys.Answer(transaction.IdempotencyKey.Span)));

    /// <summary>Whether the change would delete, close or give away a held key, or bring another key of a session that may end.</summary>
    public bool Blocks(LayoutChange change) => change switch
    {
        LayoutChange.Delete delete => Intersects(delete.Range.Keys),
        LayoutChange.Install install when install.Records.Any(record => Names(SystemKeys.Session(record.Lifetime.Session))) => true,
        LayoutChange.Adopt { Layout: var layout, Group: var group } =>
            (layout.Slice is { } slice && Intersects(slice.Keys)) || UserKeys.Any(key => layout.OwnerOf(key.Span) != group),
        _ => false,
    };

    private bool Intersects(KeyInterval keys) =>
        !index.FirstIn(keys).IsNone || Prefixes.Any(prefix => !KeyInterval.ForPrefix(prefix).Intersect(keys).IsEmpty);
}
