using System.Buffers.Binary;
using Keva.Store.Commands;

namespace Keva.Store.Ranges;

/// <summary>
/// The revision below which etcd's clients can neither read nor watch, because one of them has asked for a compaction. The floor frees no
/// memory. It is an ordinary record, so all nodes agree on it. The value is big endian, so that a condition can compare it.
/// </summary>
internal static class CompactionFloor
{
    /// <summary>Creates the record with a floor of 0, unless the record exists.</summary>
    public static Transaction Creation =>
        new([Condition.RevisionIs(SystemKeys.Floor, 0)], [TransactionStep.Set(SystemKeys.Floor, ValueOf(0))], []);

    /// <summary>Returns 0 for the value of a missing record.</summary>
    public static long In(ReadOnlySpan<byte> value) => BinaryPrimitives.TryReadInt64BigEndian(value, out var revision) ? revision : 0;

    /// <summary>The transaction's condition holds if the floor is that high already. The floor then stays as it is.</summary>
    /// <param name="revision">At least 1.</param>
    public static Transaction RaiseTo(long revision) => new(
        [Condition.Compare(SystemKeys.Floor, CompareTarget.Value, CompareOperator.Greater, 0, ValueOf(revision - 1))],
        [],
        [new(StepKind.Compact, SystemKeys.Floor, ValueOf(revision))]);

    private static byte[] ValueOf(long revision)
    {
        var value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(value, revision);
        return value;
    }
}
