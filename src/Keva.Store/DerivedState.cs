using System.Buffers.Binary;
using System.Text;
using Keva.Store.Idempotency;
using Keva.Store.Layouts;
using Keva.Store.Rounds;
using Keva.Store.Spaces;
using Keva.Store.Versions;

namespace Keva.Store;

/// <summary>
/// Indexes, counters and other data that can be computed from the records alone. The data is updated whenever a record is added or removed.
/// </summary>
internal sealed class DerivedState
{
    private StateHash hash;

    /// <summary>Which records expire or belong to a session, and when they expire.</summary>
    public LifetimeIndex Lifetimes { get; private set; } = new();

    /// <summary>The sum of the <see cref="RecordCharge"/> of all records. Versions count with the whole budget of their rule.</summary>
    public long UsedBytes { get; private set; }

    public VersionIndex Versions { get; private set; } = new();

    /// <summary>How many records belong to the store itself, and not to users (<see cref="SystemKeys"/>).</summary>
    public int SystemCount { get; private set; }

    public int SessionCount { get; private set; }

    public int IdempotencyCount { get; private set; }

    /// <summary>The total size in bytes of the idempotency records (<see cref="KeptAnswers"/>).</summary>
    public long IdempotencyBytes { get; private set; }

    public AnswerOwners AnswerOwners { get; } = new();

    /// <summary>The share of <see cref="UsedBytes"/> of some prefixes. Unlike all else here, it depends on the node's settings.</summary>
    public PrefixSizes PrefixSizes { get; set; } = PrefixSizes.None;

    /// <summary>How many idempotency records do not name a key, and so cannot move to another group.</summary>
    public int KeylessIdempotencyCount { get; private set; }

    /// <summary>The spaces, which are key prefixes that have a Raft group of their own.</summary>
    public SpaceTable Spaces { get; private set; } = SpaceTable.Empty;

    public RoundState Rounds { get; private set; } = RoundState.Empty;

    /// <summary>Whether a client has ever asked to create a space (<see cref="SystemKeys.Spaces"/>).</summary>
    public bool AreSpacesWanted { get; private set; }

    /// <summary>The command version that a user has just asked for; 0 for none (<see cref="SystemKeys.WantedVersion"/>).</summary>
    public int WantedVersion { get; private set; }

    public UInt128 HashAt(long revision) => hash.At(revision);

    public void Add(KeyValueRecord record) => Add(record, record.ContentHash);

    public void Add(KeyValueRecord record, UInt128 contentHash)
    {
        hash.Add(contentHash);
        if (record.HasLifetime)
        {
            Lifetimes.Add(record);
        }

        Count(record, 1);
    }

    public void Remove(KeyValueRecord record)
    {
        hash.Remove(record);
        if (record.HasLifetime)
        {
            Lifetimes.Remove(record);
        }

        Count(record, -1);
    }

    /// <summary>Drops all references to records. The counters, the hash and the table of spaces stay.</summary>
    public void DiscardIndexes() => (Lifetimes, Versions) = (new LifetimeIndex(), new VersionIndex());

    private void Count(KeyValueRecord record, int change)
    {
        var charge = change * RecordCharge.Of(record);
        UsedBytes += charge;
        var key = record.KeySpan;
        if (!SystemKeys.Contains(key))
        {
            PrefixSizes.Add(key, charge);
            return;
        }

        SystemCount += change;
        Rounds = Rounds.After(record, isAdded: change > 0, Lifetimes);
        SessionCount += SystemKeys.IsSession(key, out _) ? change : 0;
        if (SystemKeys.IsAnswer(key))
        {
            IdempotencyCount += change;
            KeylessIdempotencyCount += KeptAnswers.RoutingKeyOf(record).IsEmpty ? change : 0;
            IdempotencyBytes += change * KeptAnswers.SizeOf(record);
            AnswerOwners.Add(KeptAnswers.OwnerOf(record), change, change * KeptAnswers.SizeOf(record));
        }
        else if (Versions.TryCount(record, isAdded: change > 0))
        {
            UsedBytes -= charge;
        }
        else if (VersionRule.From(key, record.Value) is { } rule)
        {
            UsedBytes += change * rule.MaxBytes;
            Spaces = Spaces.With(change > 0 ? Spaces.VersionRules.With(rule) : Spaces.VersionRules.Without(rule));
        }
        else if (key.SequenceEqual(SystemKeys.Spaces.Span))
        {
            AreSpacesWanted = change > 0;
        }
        else if (key.SequenceEqual(SystemKeys.WantedVersion.Span))
        {
            WantedVersion = change > 0 && BinaryPrimitives.TryReadUInt16LittleEndian(record.Value.Span, out var version) ? version : 0;
        }
        else if (SystemKeys.IsSpace(key))
        {
            Spaces = change > 0 ? Spaces.With(Space.FromRecord(record)) : Spaces.Without(SystemKeys.PrefixOfSpace(key));
        }
        else if (key.SequenceEqual(SystemKeys.Layout.Span))
        {
            var stored = change > 0 ? LayoutCodec.DecodeRecord(record.Value) : null;
            StoreInvariant.Check(change < 0 || stored is not null, "the record of the layout can be read");
            Spaces = Spaces.With(stored?.Group ?? "", stored?.Layout, record.ModRevision);
        }
        else if (SystemKeys.IsMoveHold(key))
        {
            Spaces = Spaces.WithHolds(change);
        }
        else if (SystemKeys.IsEmptiedGroup(key))
        {
            var isRead = BinaryPrimitives.TryReadInt64LittleEndian(record.Value.Span, out var revision);
            Spaces = Spaces.WithEmptied(Encoding.UTF8.GetString(SystemKeys.PrefixOfSpace(key)), change > 0 && isRead ? revision : null);
        }
        else if (SystemKeys.IsRefill(key))
        {
            Spaces = change > 0 ? Spaces.With(SpaceRefill.FromRecord(record)) : Spaces.Without(SpaceRefill.FromRecord(record));
        }
        else if (SystemKeys.IsLeavingMember(key, out var node))
        {
            var mark = new LeavingMark(node, record.ModRevision, AbandonsSpaces: !record.Value.IsEmpty, Expires: record.HasLifetime);
            Spaces = change > 0 ? Spaces.With(mark) : Spaces.Without(mark);
        }
    }
}
