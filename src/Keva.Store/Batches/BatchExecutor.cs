using Keva.Store.Commands;

namespace Keva.Store.Batches;

/// <summary>Runs the calls of a <see cref="WriteBatch"/> in their order, each as if it had a log entry of its own.</summary>
/// <param name="index">The index of the batch's entry in the log.</param>
/// <param name="term">The term of the batch's entry in the log.</param>
internal sealed class BatchExecutor(RecordTable table, long index, long term)
{
    /// <summary>Returns the store's new revision, and a result whose only record has the <see cref="BatchAnswer"/> as its value.</summary>
    /// <param name="revision">The store's revision before the batch.</param>
    public (long Revision, TransactionResult Result) Execute(Transaction transaction, long revision)
    {
        // The idempotency record moves with the first key. In any other group, a late copy of the batch would run its calls again.
        if (WriteBatch.In(transaction) is not { } batch || !table.Derived.Spaces.Serves(transaction.FirstKey.Span))
        {
            return (revision, TransactionResult.Refused(TransactionRefusal.Elsewhere));
        }

        var answer = new BatchAnswer(batch.Calls.Length);
        Func<ReadOnlyMemory<byte>, int> lengthOf = LengthOf;
        for (var number = 0; number < batch.Calls.Length; number++)
        {
            var call = batch.Calls[number];
            if (!batch.IsSkipped(number) && answer.HasRoomFor(BatchAnswer.MaxSizeOf(call, lengthOf)))
            {
                revision = Run(number, call, answer, revision);
            }
        }

        return (revision, answer.ToResult(transaction.FirstKey));
    }

    /// <summary>Returns the store's revision after the call.</summary>
    private long Run(int number, Transaction call, BatchAnswer answer, long before)
    {
        table.BeginCall(before);
        var result = new TransactionExecutor(table, call, index, term, checked(before + 1)).Execute();
        if (result.Refusal != TransactionRefusal.None)
        {
            // Outside of a batch, the call waits for its keys, or gets its own error.
            return before;
        }

        var after = result.HasChanged ? before + 1 : before;
        answer.Add(number, call, result, after);
        return after;
    }

    private int LengthOf(ReadOnlyMemory<byte> key) => table.Records.TryGet(key.Span, out var record) ? record.Value.Length : 0;
}
