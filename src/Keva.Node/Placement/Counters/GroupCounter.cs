using System.Buffers.Binary;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Placement.Counters;

/// <summary>The record in group 0 that holds the last number of a Raft group.</summary>
/// <param name="Last">The number.</param>
/// <param name="RecordRevision">The revision of the record.</param>
internal readonly record struct GroupCounter(uint Last, long RecordRevision)
{
    private const long MinJump = 100_000;

    private static readonly DateTimeOffset Epoch = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public uint Next => checked(Last + 1);

    public Condition IfUnchanged => Condition.RevisionIs(SystemKeys.Spaces, RecordRevision);

    public static GroupCounter Of(ReadOutcome read) => new(Decode(read.Value.Span), read.Found ? read.ModRevision : 0);

    /// <summary>Returns 0 if there is no record.</summary>
    public static uint Decode(ReadOnlySpan<byte> value) => BinaryPrimitives.TryReadUInt32LittleEndian(value, out var last) ? last : 0;

    public static byte[] Encode(uint last)
    {
        var value = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(value, last);
        return value;
    }

    /// <summary>
    /// The number after which a recovered or restored cluster continues. A survivor that joins later may have replicas of groups that this
    /// cluster does not know, and would take such a replica for one of a new group with the same number.
    /// </summary>
    public static uint AfterLoss(uint last, DateTimeOffset now)
    {
        // A clock that is wrong by decades must not use up the numbers.
        var seconds = Math.Clamp((long)(now - Epoch).TotalSeconds, 0, int.MaxValue);
        return checked((uint)CounterBump.After(last, MinJump, seconds, seconds));
    }
}
