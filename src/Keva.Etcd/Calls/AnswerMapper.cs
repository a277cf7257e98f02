using Google.Protobuf;
using Keva.Etcd.Wire;
using Keva.Store;
using Keva.Store.Ranges;

namespace Keva.Etcd.Calls;

/// <summary>Turns the store's results into etcd's answers.</summary>
internal static class AnswerMapper
{
    /// <summary>A chunk of a long answer ends with the first record after this size.</summary>
    public const int ChunkBytes = 256 * 1024;

    // No copy: nobody changes the bytes of a record.
    public static ByteString Bytes(ReadOnlyMemory<byte> bytes) => UnsafeByteOperations.UnsafeWrap(bytes);

    public static Entry EntryOf(KeyValueRecord record, bool omitsValue = false) => new()
    {
        Key = Bytes(record.Key),
        Value = omitsValue ? ByteString.Empty : Bytes(record.Value),
        CreateRevision = record.CreateRevision,
        ModRevision = record.ModRevision,
        Version = record.Version,
        Lease = Leases.IdOf(record.Lifetime.Session),
    };

    public static RangeAnswer ToRange(Header header, RangeStepResult result, bool omitsValues) => new()
    {
        Header = header,
        Kvs = { result.Records.Select(record => EntryOf(record, omitsValues)) },
        More = result.HasMore,
        Count = result.Count,
    };

    public static IEnumerable<RangeAnswer> ChunksOf(IReadOnlyList<KeyValueRecord> records, bool omitsValues)
    {
        for (var next = 0; next < records.Count;)
        {
            var chunk = new RangeAnswer();
            for (var bytes = 0L; bytes < ChunkBytes && next < records.Count; next++)
            {
                chunk.Kvs.Add(EntryOf(records[next], omitsValues));
                bytes += RangeSelection.BytesPerRecord + (omitsValues ? records[next].KeySpan.Length : records[next].ContentSize);
            }

            yield return chunk;
        }
    }

    public static PutAnswer ToPut(Header header, RangeStepResult result) =>
        new() { Header = header, PrevKv = result.Records is [var previous] ? EntryOf(previous) : null };

    public static DeleteAnswer ToDelete(Header header, RangeStepResult result) =>
        new() { Header = header, Deleted = result.Count, PrevKvs = { result.Records.Select(record => EntryOf(record)) } };

    public static TxnAnswer ToTxn(Header header, RangeTransaction transaction, RangeResult result) => new()
    {
        Header = header,
        Succeeded = result.Succeeded,
        Responses =
            { (result.Succeeded ? transaction.Then : transaction.Else).Select((step, i) => ToOperation(header, step, result.Steps[i])) },
    };

    public static WatchEvent EventOf(in KeyChange change, bool withPrevious) => new()
    {
        Type = change.Kind == KeyChangeKind.Set ? WatchEvent.Types.Kind.Put : WatchEvent.Types.Kind.Delete,
        Kv = change.Kind == KeyChangeKind.Set
            ? EntryOf(change.Record)
            : new Entry { Key = Bytes(change.Record.Key), ModRevision = change.Revision },
        PrevKv = withPrevious && !change.Previous.IsNone ? EntryOf(change.Previous) : null,
    };

    private static OperationAnswer ToOperation(Header header, RangeStep step, RangeStepResult result) => step switch
    {
        RangeStep.Get get => new() { ResponseRange = ToRange(header, result, get.OmitsValues) },
        RangeStep.Put => new() { ResponsePut = ToPut(header, result) },
        RangeStep.Nested nested => new() { ResponseTxn = ToTxn(header, nested.Transaction, result.Nested!) },
        _ => new() { ResponseDeleteRange = ToDelete(header, result) },
    };
}
