using Google.Protobuf;
using Grpc.Core;
using Keva.Etcd.Wire;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Ranges;
using static Keva.Etcd.Calls.EtcdErrors;

namespace Keva.Etcd.Calls;

/// <summary>Turns etcd's requests into the store's transactions. Throws <see cref="RpcException"/> for an invalid request.</summary>
internal static class RequestMapper
{
    /// <summary>The most messages that one request may consist of.</summary>
    public const int MaxMessages = 4096;

    // The limit for each list of a transaction. A nested transaction gets what the longest list around it leaves.
    private const int MaxOperations = 128;

    private static readonly Status UnknownSort = Invalid("There is no such sort order or sort target.");
    private static readonly Status UnknownCompare = Invalid("There is no such target or result of a comparison.");
    private static readonly Status PastRevisionInWrite = Unimplemented("A transaction that writes cannot read a past revision.");

    /// <summary>No end means one key, and an end of one zero byte means all further keys.</summary>
    public static KeyInterval IntervalOf(ByteString key, ByteString end)
    {
        ThrowIf(key.IsEmpty, EmptyKey);
        return end.Span switch
        {
            [] => KeyInterval.ForKey(key.Memory),
            [0] => KeyInterval.UserKeys with { Start = key.Memory },
            _ => new KeyInterval(key.Memory, end.Memory).Intersect(KeyInterval.UserKeys),
        };
    }

    public static RangeStep.Get StepOf(RangeRequest request)
    {
        ThrowIf(!Enum.IsDefined(request.SortOrder) || !Enum.IsDefined(request.SortTarget), UnknownSort);
        return new RangeStep.Get(IntervalOf(request.Key, request.RangeEnd))
        {
            Limit = request.Limit,
            Revision = request.Revision,
            SortBy = (SortTarget)request.SortTarget,
            IsDescending = request.SortOrder == RangeRequest.Types.Order.Descend,
            OmitsValues = request.KeysOnly,
            OnlyCounts = request.CountOnly,
            Modified = new RevisionFilter(request.MinModRevision, request.MaxModRevision),
            Created = new RevisionFilter(request.MinCreateRevision, request.MaxCreateRevision),
        };
    }

    public static RangeStep.Put StepOf(PutRequest request)
    {
        ThrowIf(request.Key.IsEmpty, EmptyKey);
        ThrowIf(request is { IgnoreValue: true, Value.IsEmpty: false }, ValueProvided);
        ThrowIf(request is { IgnoreLease: true, Lease: not 0 }, LeaseProvided);
        return new RangeStep.Put(request.Key.Memory, request.Value.Memory, request.Lease)
        {
            KeepsValue = request.IgnoreValue,
            KeepsLifetime = request.IgnoreLease,
            ReturnsPrevious = request.PrevKv,
        };
    }

    public static RangeStep.Delete StepOf(DeleteRequest request) => new(IntervalOf(request.Key, request.RangeEnd), request.PrevKv);

    public static RangeTransaction TransactionOf(TxnRequest request)
    {
        var transaction = TransactionOf(request, MaxOperations);
        WritesOf(new RangeStep.Nested(transaction));
        ThrowIf(!transaction.OnlyReads && transaction.AllSteps.Any(step => step is RangeStep.Get { Revision: > 0 }), PastRevisionInWrite);
        return transaction;
    }

    /// <summary>Whether the transaction has reads, and all of them accept old data.</summary>
    public static bool IsSerializable(TxnRequest request) => request.Success.Count + request.Failure.Count > 0
        && request.Success.Concat(request.Failure).All(operation => operation.RequestRange is { Serializable: true });

    private static RangeTransaction TransactionOf(TxnRequest request, int maxOperations)
    {
        var left = maxOperations - Math.Max(request.Compare.Count, Math.Max(request.Success.Count, request.Failure.Count));
        ThrowIf(left < 0, TooManyOperations);
        return new RangeTransaction(
            [.. request.Compare.Select(ConditionOf)],
            [.. request.Success.Select(operation => StepOf(operation, left))],
            [.. request.Failure.Select(operation => StepOf(operation, left))]);
    }

    private static RangeStep StepOf(Operation operation, int maxOperations) => operation switch
    {
        { RequestRange: { } range } => StepOf(range),
        { RequestPut: { } put } => StepOf(put),
        { RequestDeleteRange: { } delete } => StepOf(delete),
        { RequestTxn: { } nested } => new RangeStep.Nested(TransactionOf(nested, maxOperations)),
        _ => throw new RpcException(Invalid("An operation of the transaction has no request.")),
    };

    private static Condition ConditionOf(Compare compare)
    {
        ThrowIf(compare.Key.IsEmpty, EmptyKey);
        ThrowIf(!Enum.IsDefined(compare.Target) || !Enum.IsDefined(compare.Result), UnknownCompare);
        var (target, number) = compare.Target switch
        {
            Compare.Types.Field.Version => (CompareTarget.Version, compare.Version),
            Compare.Types.Field.Create => (CompareTarget.CreateRevision, compare.CreateRevision),
            Compare.Types.Field.Mod => (CompareTarget.ModRevision, compare.ModRevision),
            Compare.Types.Field.Lease => (CompareTarget.Lease, compare.Lease),
            _ => (CompareTarget.Value, 0),
        };
        return Condition.Compare(compare.Key.Memory, target, (CompareOperator)compare.Result, number, compare.Value.Memory) with
        {
            End = compare.RangeEnd.IsEmpty ? default : IntervalOf(compare.Key, compare.RangeEnd).End,
        };
    }

    /// <summary>Returns the writes that the step may do. Throws if two steps of one branch could change the same key.</summary>
    private static List<RangeStep> WritesOf(RangeStep step) => step switch
    {
        RangeStep.Nested { Transaction: var nested } => [.. WritesOf(nested.Then), .. WritesOf(nested.Else)],
        RangeStep.Put or RangeStep.Delete => [step],
        _ => [],
    };

    private static List<RangeStep> WritesOf(IEnumerable<RangeStep> branch)
    {
        var earlier = new List<RangeStep>();
        foreach (var writes in branch.Select(WritesOf))
        {
            ThrowIf(writes.Exists(one => earlier.Exists(other => Collide(one, other))), DuplicateKey);
            earlier.AddRange(writes);
        }

        return earlier;
    }

    private static bool Collide(RangeStep one, RangeStep other) => (one, other) switch
    {
        (RangeStep.Put first, RangeStep.Put second) => first.Key.Span.SequenceEqual(second.Key.Span),
        (RangeStep.Put put, RangeStep.Delete delete) => delete.Keys.Contains(put.Key.Span),
        (RangeStep.Delete delete, RangeStep.Put put) => delete.Keys.Contains(put.Key.Span),
        _ => false,
    };
}
