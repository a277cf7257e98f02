using System.Collections.Immutable;
using System.Text;
using Keva.Store.Spaces;

namespace Keva.Store.Rounds;

/// <summary>What a group's records say about rounds. It never changes, so any thread may read it.</summary>
internal sealed record RoundState
{
    public static readonly RoundState Empty = new();

    /// <summary>Only in a participant; null between rounds.</summary>
    public Hold? Hold { get; private init; }

    /// <summary>Only in group 0.</summary>
    public RoundCounter Counter { get; private init; }

    /// <summary>Only in group 0: the record with each participant's last <see cref="Decision"/>.</summary>
    public ImmutableSortedDictionary<string, KeyValueRecord> Decisions { get; private init; } =
        ImmutableSortedDictionary.Create<string, KeyValueRecord>(StringComparer.Ordinal);

    /// <summary>Only in group 0: the names of the other groups that may have keys of a session.</summary>
    public ImmutableSortedDictionary<UInt128, IReadOnlyList<string>> SessionGroups { get; private init; } =
        ImmutableSortedDictionary<UInt128, IReadOnlyList<string>>.Empty;

    /// <summary>Any state of group 0 gives a safe command, however old that state is.</summary>
    public RoundCommand.Resolve ResolutionFor(string group) =>
        new(Counter, Decisions.TryGetValue(group, out var record) ? RoundCodec.DecodeDecision(record.Value) : null);

    /// <summary>The spaces and parts that take part in the end of the session.</summary>
    public IEnumerable<string> GroupsOf(UInt128 session, SpaceTable table) =>
        SessionGroups.TryGetValue(session, out var names) ? names.Where(name => table.Named(name) is { IsEnding: false }) : [];

    /// <summary>The state after one of the store's own records was added or removed.</summary>
    public RoundState After(KeyValueRecord record, bool isAdded, LifetimeIndex lifetimes)
    {
        var key = record.KeySpan;
        if (key.SequenceEqual(SystemKeys.Hold.Span))
        {
            // A checkpoint has the users' keys before this record, so the index is complete while loading, too.
            return this with { Hold = isAdded ? RoundCodec.DecodeHold(record.Value)?.WithKeysOfSessions(lifetimes) : null };
        }

        if (key.SequenceEqual(SystemKeys.Rounds.Span))
        {
            return this with { Counter = isAdded ? RoundCodec.DecodeCounter(record.Value).GetValueOrDefault() : default };
        }

        if (key.StartsWith(SystemKeys.Rounds.Span))
        {
            // A copy does not keep the record's whole segment alive.
            var group = Encoding.UTF8.GetString(key[SystemKeys.Rounds.Length..]);
            var others = Decisions.Remove(group);
            return this with { Decisions = isAdded ? others.Add(group, record.CopyTo(new byte[record.Size], 0)) : others };
        }

        if (SystemKeys.IsSessionGroups(key))
        {
            var session = record.Lifetime.Session;
            var others = SessionGroups.Remove(session);
            return this with { SessionGroups = isAdded ? others.Add(session, RoundCodec.DecodeGroups(record.Value) ?? []) : others };
        }

        return this;
    }
}
