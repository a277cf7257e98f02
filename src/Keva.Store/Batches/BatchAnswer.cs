using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Keva.Store.Commands;

namespace Keva.Store.Batches;

/// <summary>What became of one call of a <see cref="WriteBatch"/>.</summary>
internal enum CallStatus : byte
{
    /// <summary>The call has done nothing, and no copy of its batch will run it. The client sends it again, in another form.</summary>
    NotRun = 0,

    /// <summary>All conditions held.</summary>
    Succeeded = 1,

    ConditionFailed = 2,
}

/// <summary>
/// Collects the answer to a <see cref="WriteBatch"/>. The idempotency record keeps these bytes, and the client gets them. Little endian:
/// <code>
/// answer   for each call: its <see cref="CallStatus"/> | for each call that ran: the store's revision after it : int64 | its results
/// result   revision : int64, or 0 for no such key | length of the value : uint16 | value, only of a get or an increment
/// </code>
/// </summary>
internal sealed class BatchAnswer
{
    /// <summary>A call that could make the answer longer does not run. This limit is part of the log's format.</summary>
    public const int MaxBytes = 32 * 1024;

    private const int ResultSize = sizeof(long) + sizeof(ushort);
    private const int UsualCallSize = 32;

    private readonly CallStatus[] statuses;
    private readonly ArrayBufferWriter<byte> results;

    public BatchAnswer(int calls)
    {
        statuses = new CallStatus[calls];
        results = new ArrayBufferWriter<byte>(calls * UsualCallSize);
    }

    /// <summary>How many of a batch's calls have run, by the batch's answer.</summary>
    public static int CountRun(ReadOnlySpan<byte> answer, int calls) => calls - answer[..calls].Count((byte)CallStatus.NotRun);

    /// <summary>The most bytes that a call can add to an answer, in either branch.</summary>
    /// <param name="lengthOf">Returns the length of a key's present value; 0 for no key.</param>
    public static long MaxSizeOf(Transaction call, Func<ReadOnlyMemory<byte>, int> lengthOf) =>
        sizeof(long) + Math.Max(MaxSizeOf(call.Then.AsSpan(), lengthOf), MaxSizeOf(call.Else.AsSpan(), lengthOf));

    public bool HasRoomFor(long bytes) => statuses.Length + results.WrittenCount + bytes <= MaxBytes;

    /// <param name="number">The position of the call in its batch.</param>
    /// <param name="revision">The store's revision after the call.</param>
    public void Add(int number, Transaction call, TransactionResult result, long revision)
    {
        statuses[number] = result.Succeeded ? CallStatus.Succeeded : CallStatus.ConditionFailed;
        WriteInt64(revision);
        var steps = result.Succeeded ? call.Then : call.Else;
        for (var i = 0; i < steps.Length; i++)
        {
            AddResult(steps[i].Form.Answer, result.Steps[i], revision);
        }
    }

    public byte[] ToArray() => [.. MemoryMarshal.AsBytes(statuses.AsSpan()), .. results.WrittenSpan];

    /// <summary>Returns a result whose only record has the answer as its value.</summary>
    public TransactionResult ToResult(ReadOnlyMemory<byte> firstKey) =>
        new(true, [KeyValueRecord.Create(new RecordView(firstKey.Span, ToArray(), 1, 1, 1))], 0);

    private static long MaxSizeOf(ReadOnlySpan<TransactionStep> steps, Func<ReadOnlyMemory<byte>, int> lengthOf)
    {
        var size = 0L;

        // A get may read what an earlier step has written.
        var longestWritten = Counters.MaxBytes;
        foreach (ref readonly var step in steps)
        {
            longestWritten = Math.Max(longestWritten, step.Value.Length);
            size += ResultSize + step.Kind switch
            {
                StepKind.Get => Math.Max(longestWritten, lengthOf(step.Key)),
                StepKind.Increment => Counters.MaxBytes,
                _ => 0,
            };
        }

        return size;
    }

    private void AddResult(StepAnswer answer, KeyValueRecord record, long revision)
    {
        if (record.IsNone)
        {
            WriteInt64(0);
            WriteValue([]);
            return;
        }

        WriteInt64(answer == StepAnswer.DeletedValue ? revision : record.ModRevision);
        WriteValue(answer == StepAnswer.Value ? record.Value.Span : []);
    }

    private void WriteInt64(long number)
    {
        BinaryPrimitives.WriteInt64LittleEndian(results.GetSpan(sizeof(long)), number);
        results.Advance(sizeof(long));
    }

    private void WriteValue(ReadOnlySpan<byte> value)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(results.GetSpan(sizeof(ushort)), checked((ushort)value.Length));
        results.Advance(sizeof(ushort));
        results.Write(value);
    }
}
