using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Keva.Store.Batches;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Snapshots;

namespace Keva.Store.Idempotency;

/// <summary>
/// The results of transactions with an idempotency key. If a client sends such a transaction again, the store returns the saved result and
/// does not apply the transaction a second time. Each result is stored as a record that expires, with this layout:
/// <code>
/// hash of the transaction : 16 bytes | term in which the expiry was set : int64 | flags : byte | deleted : int32 | revision : int64
/// | only with flag 4: length : int32 | the transaction's first key
/// | for each step: 1 and its record, or 0 for none
/// | only with flag 16: the name of the owner's token | length of that name : byte
/// </code>
/// The steps' records use the same format as records in snapshots. If a step wrote a record, that record is kept without its value, because
/// the client knows the value. Flag 1 means that all conditions held. Flag 2 means that the values were too large to keep. Every member of
/// the cluster holds the kept results in memory and may have to send them in a snapshot. So for a
/// <see cref="CommandKind.RepeatableTransaction"/>, the store saves space by keeping only those values that are sent to the client. If the
/// remaining values total more than <see cref="MostValueBytes"/>, the store keeps none of them.
/// <para>
/// In a group with a <see cref="Layout"/>, an idempotency record has flag 4, and moves with its key. Flag 8 means that the transaction was
/// refused (<see cref="StepKind.Refuse"/>).
/// </para>
/// </summary>
internal static class KeptAnswers
{
    /// <summary>How long an idempotency record is kept: ten minutes, in milliseconds.</summary>
    public const long TimeToLive = 10 * 60 * 1000;

    public const int Most = 100_000;
    public const long MostBytes = 64 << 20;

    /// <summary>The limit for the total size of the values in one idempotency record, in bytes.</summary>
    public const long MostValueBytes = 1 << 20;

    // Above the limits lies a reserve of the same size. An owner may use the reserve until it has this share of the limits.
    private const double ShareOfSmallOwner = 0.1;
    private const double ShareWithReserve = 2;

    /// <summary>The keys of all idempotency records.</summary>
    internal static readonly KeyInterval Keys = KeyInterval.ForPrefix(SystemKeys.Answer([]));

    private const byte Succeeded = 1;
    private const byte HasNoValues = 2;
    private const byte HasKey = 4;
    private const byte IsRefusal = 8;

    private const byte HasOwner = 16;
    private const int HashSize = 16;
    private const int TermAt = HashSize;
    private const int FlagsAt = TermAt + sizeof(long);
    private const int DeletedAt = FlagsAt + 1;
    private const int RevisionAt = DeletedAt + sizeof(int);
    private const int HeaderSize = RevisionAt + sizeof(long);

    /// <summary>
    /// Looks up the transaction's idempotency key. If the transaction is a retry, returns the saved result. Returns a refusal if a
    /// different transaction has used the key, or if there is no capacity for another record. Otherwise returns null.
    /// </summary>
    /// <param name="revision">The revision of the store after the first execution; 0 if there is no saved result.</param>
    internal static TransactionResult? Find(RecordTable table, Transaction transaction, out long revision)
    {
        revision = 0;
        if (!table.Records.TryGet(SystemKeys.Answer(transaction.IdempotencyKey.Span), out var record))
        {
            return HasCapacityFor(table, transaction) ? null : TransactionResult.Refused(TransactionRefusal.TooManyAnswers);
        }

        var answer = record.Value.Span[..^OwnerSizeOf(record)];
        if (answer.Length < HeaderSize || !answer[..HashSize].SequenceEqual(HashOf(transaction)))
        {
            return new TransactionResult(false, [], 0) { Refusal = TransactionRefusal.AnswerOfAnother };
        }

        revision = BinaryPrimitives.ReadInt64LittleEndian(answer[RevisionAt..]);
        var flags = answer[FlagsAt];
        var steps = answer[(HeaderSize + (RoutingKeyOf(record).Length is > 0 and var length ? sizeof(int) + length : 0))..];
        return new TransactionResult(
            (flags & Succeeded) != 0, ReadSteps(steps), BinaryPrimitives.ReadInt32LittleEndian(answer[DeletedAt..]))
        {
            LacksValues = (flags & HasNoValues) != 0,
            Refusal = (flags & IsRefusal) != 0 ? TransactionRefusal.NotTogether : TransactionRefusal.None,
        };
    }

    internal static bool HasCapacity(RecordTable table) =>
        table.Derived.IdempotencyCount < Most && table.Derived.IdempotencyBytes < MostBytes;

    /// <summary>Only a transaction with an author may use the reserve, because the reserve is counted for each author.</summary>
    internal static bool HasCapacityFor(RecordTable table, Transaction transaction) => HasCapacity(table)
        || (transaction.Author is { } author
            && new AnswerTotal(table.Derived.IdempotencyCount, table.Derived.IdempotencyBytes).Share < ShareWithReserve
            && table.Derived.AnswerOwners.TotalOf(AnswerOwner.Of(author, transaction.IdempotencyKey.Span)).Share < ShareOfSmallOwner);

    internal static AnswerOwner OwnerOf(KeyValueRecord record) => AnswerOwner.Of(
        OwnerSizeOf(record) is > 0 and var size ? Encoding.UTF8.GetString(record.Value.Span[^size..^1]) : "",
        record.KeySpan[Keys.Start.Length..]);

    /// <summary>What the record counts towards <see cref="MostBytes"/>. Its owner is free, so that an upgrade lowers no limit.</summary>
    internal static long SizeOf(KeyValueRecord record) => record.ContentSize - OwnerSizeOf(record);

    /// <param name="limitInRound">A round's own limit for the values, because the record must fit into a log entry.</param>
    internal static void Save(
        RecordTable table,
        Transaction transaction,
        TransactionResult result,
        long term,
        long revision,
        long keptAt,
        int? limitInRound = null)
    {
        var steps = result.Succeeded ? transaction.Then : transaction.Else;
        var isBrief = transaction.IsKeptInBrief;
        var limit = Math.Min(MostValueBytes, limitInRound ?? MostValueBytes);
        var lacksValues = isBrief
            && result.Steps.Where((step, i) => IsRead(steps, i, isBrief) && !step.IsNone).Sum(step => (long)step.Value.Length)
                > limit;
        var parts = new ReadOnlyMemory<byte>[steps.Length];
        for (var i = 0; i < parts.Length; i++)
        {
            parts[i] = StepBytes(result.Steps[i], withValue: IsRead(steps, i, isBrief) && !lacksValues);
        }

        var isRefusal = result.Refusal != TransactionRefusal.None;
        var key = table.Derived.Spaces.StoredLayout is not null || isRefusal || limitInRound is not null ? transaction.FirstKey : default;
        if (!key.IsEmpty)
        {
            var length = new byte[sizeof(int)];
            BinaryPrimitives.WriteInt32LittleEndian(length, key.Length);
            parts = [length, key, .. parts];
        }

        var owner = Encoding.UTF8.GetBytes(transaction.Author ?? "");
        if (owner.Length > 0)
        {
            parts = [.. parts, owner, new[] { (byte)owner.Length }];
        }

        var answer = new byte[HeaderSize + parts.Sum(part => part.Length)];
        HashOf(transaction).CopyTo(answer);
        BinaryPrimitives.WriteInt64LittleEndian(answer.AsSpan(TermAt), term);
        answer[FlagsAt] = (byte)((result.Succeeded ? Succeeded : 0) | (lacksValues ? HasNoValues : 0)
            | (key.IsEmpty ? 0 : HasKey) | (isRefusal ? IsRefusal : 0) | (owner.Length > 0 ? HasOwner : 0));
        BinaryPrimitives.WriteInt32LittleEndian(answer.AsSpan(DeletedAt), result.Deleted);
        BinaryPrimitives.WriteInt64LittleEndian(answer.AsSpan(RevisionAt), revision);
        var at = HeaderSize;
        foreach (var part in parts)
        {
            part.Span.CopyTo(answer.AsSpan(at));
            at += part.Length;
        }

        table.Set(
            SystemKeys.Answer(transaction.IdempotencyKey.Span),
            answer,
            new Lifetime(transaction.Time + TimeToLive, UInt128.Zero),
            keptAt,
            out _);
    }

    /// <summary>
    /// If an idempotency record is about to expire and its expiry time was set in an earlier term, restarts the record's time to live. The
    /// clock of this term's leader may be ahead of the earlier leader's clock. Without the extension, the record could expire
    /// too early, and a write that a client sends again would be applied twice.
    /// </summary>
    internal static bool TryExtend(RecordTable table, KeyValueRecord record, long time, long term)
    {
        if (!SystemKeys.IsAnswer(record.KeySpan)
            || record.Value.Length < HeaderSize
            || BinaryPrimitives.ReadInt64LittleEndian(record.Value.Span[TermAt..]) == term)
        {
            return false;
        }

        Renew(table, record, time, term, record.ModRevision);
        return true;
    }

    /// <summary>Stores the idempotency record with a full time to live, by the clock of this term's leader.</summary>
    internal static void Renew(RecordTable table, KeyValueRecord record, long time, long term, long revision)
    {
        var answer = record.Value.ToArray();
        BinaryPrimitives.WriteInt64LittleEndian(answer.AsSpan(TermAt), term);
        table.Set(record.KeySpan, answer, new Lifetime(time + TimeToLive, UInt128.Zero), revision, out _);
    }

    /// <summary>
    /// The key with which a record moves to another group: its own, or the one that an idempotency record names. Empty for none.
    /// </summary>
    internal static ReadOnlyMemory<byte> RoutingKeyOf(KeyValueRecord record)
    {
        if (!SystemKeys.IsAnswer(record.KeySpan))
        {
            return record.Key;
        }

        var answer = record.Value;
        var length = answer.Length >= HeaderSize + sizeof(int) && (answer.Span[FlagsAt] & HasKey) != 0
            ? BinaryPrimitives.ReadInt32LittleEndian(answer.Span[HeaderSize..])
            : 0;
        return length > 0 && length <= answer.Length - HeaderSize - sizeof(int) ? answer.Slice(HeaderSize + sizeof(int), length) : default;
    }

    /// <summary>Stores an idempotency record from another group, unless this group has one for the same idempotency key.</summary>
    internal static void Install(RecordTable table, KeyValueRecord moved)
    {
        if (!table.Records.TryGet(moved.KeySpan, out _))
        {
            // Another leader's clock has set the deadline. No group has term 0, so TryExtend renews the record once.
            var answer = moved.Value.ToArray();
            BinaryPrimitives.WriteInt64LittleEndian(answer.AsSpan(TermAt), 0);
            table.Set(moved.KeySpan, answer, moved.Lifetime, moved.ModRevision, out _);
        }
    }

    /// <summary>The transaction that refuses this one for good, unless this one was already carried out.</summary>
    internal static Transaction RefusalOf(Transaction transaction)
    {
        var payload = (transaction with { IsKeptInBrief = true }).Encode(default);
        StoreInvariant.Check(CommandCodec.TryReadCommand(payload, out var logged), "an encoded transaction can be read");
        var refusal = new TransactionStep(StepKind.Refuse, transaction.FirstKey, HashOf((Transaction)logged!).ToArray());
        return Transaction.Of(refusal) with { IdempotencyKey = transaction.IdempotencyKey, Author = transaction.Author };
    }

    private static int OwnerSizeOf(KeyValueRecord record) =>
        record.Value.Span is { Length: > HeaderSize } answer && (answer[FlagsAt] & HasOwner) != 0 && answer[^1] < answer.Length - HeaderSize
            ? answer[^1] + 1
            : 0;

    // A client that deletes one key may get the deleted value in its answer. A client that deletes several keys gets none of the values.
    private static bool IsRead(ImmutableArray<TransactionStep> steps, int i, bool isBrief) => steps[i].Form.Answer switch
    {
        StepAnswer.Value => true,
        StepAnswer.DeletedValue => !isBrief || steps.Length == 1,
        _ => false,
    };

    private static ReadOnlySpan<byte> HashOf(Transaction transaction) => transaction.Then switch
    {
        [{ Kind: StepKind.Refuse, Value: { Length: HashSize } hash }] => hash.Span,

        // A retry of a batch may skip other calls.
        [{ Kind: StepKind.Batch, Value: { Length: > WriteBatchCodec.SkippedSize } batch }] =>
            HashOf(batch.Span[WriteBatchCodec.SkippedSize..]),
        _ => HashOf(transaction.Content.Span),
    };

    private static ReadOnlySpan<byte> HashOf(ReadOnlySpan<byte> content) => SHA256.HashData(content).AsSpan(0, HashSize);

    private static byte[] StepBytes(KeyValueRecord record, bool withValue)
    {
        if (record.IsNone)
        {
            return [0];
        }

        var view = withValue
            ? record.View
            : new RecordView(record.Key.Span, default, record.CreateRevision, record.ModRevision, record.Version);
        var bytes = new byte[1 + SnapshotChunkCodec.RecordOverhead + view.Key.Length + view.Value.Length];
        bytes[0] = 1;
        SnapshotChunkCodec.WriteRecord(bytes.AsSpan(1), view);
        return bytes;
    }

    private static List<KeyValueRecord> ReadSteps(ReadOnlySpan<byte> bytes)
    {
        var steps = new List<KeyValueRecord>();
        while (!bytes.IsEmpty)
        {
            var isRecord = bytes[0] != 0;
            bytes = bytes[1..];
            if (isRecord)
            {
                StoreInvariant.Check(SnapshotChunkCodec.TryReadRecord(ref bytes, out var view), "a kept answer can be read");
                steps.Add(KeyValueRecord.Create(view));
            }
            else
            {
                steps.Add(default);
            }
        }

        return steps;
    }
}
