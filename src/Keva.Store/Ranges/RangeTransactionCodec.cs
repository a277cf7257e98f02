using System.Buffers.Binary;
using System.Collections.Immutable;
using Keva.Store.Commands;
using static Keva.Store.Commands.TransactionCodec;

namespace Keva.Store.Ranges;

/// <summary>
/// The body of a <see cref="RangeTransaction"/> in the log, without its time. Conditions, lists, keys and values have the form of
/// <see cref="Commands.TransactionCodec"/>. Numbers are int64, little endian.
/// <code>
/// transaction    limit of the answer | conditions | steps if they hold | steps if not
///                In a RangeComparison, the list of conditions is followed by the end of each condition's interval, or an empty key.
/// step           kind : byte | flags : byte | the rest, by kind:
/// 1 get          start | end | limit | sort target | min and max mod revision | min and max create revision
///                flags: 1 descending, 2 omits values, 4 only counts
/// 2 put          key | value | lease. Flags: 1 returns the previous record, 2 keeps the value, 4 keeps the lifetime
/// 3 delete       start | end. Flags: 1 returns the previous records
/// 4 lease's keys lease
/// 5 nested       transaction
/// </code>
/// No step can name one of the store's own records, and no step can read the past, because replicas keep different histories.
/// </summary>
internal static class RangeTransactionCodec
{
    private const byte Get = 1;
    private const byte Put = 2;
    private const byte Delete = 3;
    private const byte KeysOfLease = 4;
    private const byte Nested = 5;
    private const int HeadSize = 2;
    private const int LengthsSize = 2 * sizeof(uint);
    private const int NumbersOfGet = 6;

    // The flags of a get.
    private const int Descending = 1;
    private const int OmitsValues = 2;
    private const int OnlyCounts = 4;

    // The flags of a put. A delete has only the first.
    private const int ReturnsPrevious = 1;
    private const int KeepsValue = 2;
    private const int KeepsLifetime = 4;

    public static long SizeOf(RangeTransaction transaction) => SizeOf(transaction, HasRangeEnds(transaction.Kind));

    public static void Write(ref Span<byte> body, RangeTransaction transaction) =>
        Write(ref body, transaction, HasRangeEnds(transaction.Kind));

    /// <summary>Keys and values point into the body. Returns null unless the body is exactly one transaction of this kind.</summary>
    public static RangeTransaction? Read(ReadOnlyMemory<byte> body, CommandKind kind) =>
        Read(ref body, depth: 1, HasRangeEnds(kind)) is { } read && body.IsEmpty && read.Kind == kind ? read : null;

    private static bool HasRangeEnds(CommandKind kind) => kind == CommandKinds.RangeComparison;

    private static long SizeOf(RangeTransaction transaction, bool hasRangeEnds) =>
        sizeof(long) + (3 * sizeof(ushort)) + OverheadOf(transaction.If) + (hasRangeEnds ? transaction.If.Length * sizeof(uint) : 0)
        + transaction.If.Sum(static condition => (long)condition.Key.Length + condition.Value.Length + condition.End.Length)
        + transaction.Then.Sum(step => SizeOf(step, hasRangeEnds)) + transaction.Else.Sum(step => SizeOf(step, hasRangeEnds));

    private static void Write(ref Span<byte> body, RangeTransaction transaction, bool hasRangeEnds)
    {
        WriteNumbers(ref body, transaction.MaxAnswerBytes);
        WriteConditions(ref body, transaction.If);
        foreach (var condition in hasRangeEnds ? transaction.If : [])
        {
            WriteBytes(ref body, condition.End);
        }

        foreach (var steps in (ReadOnlySpan<ImmutableArray<RangeStep>>)[transaction.Then, transaction.Else])
        {
            BinaryPrimitives.WriteUInt16LittleEndian(body, checked((ushort)steps.Length));
            body = body[sizeof(ushort)..];
            foreach (var step in steps)
            {
                Write(ref body, step, hasRangeEnds);
            }
        }
    }

    private static long SizeOf(RangeStep step, bool hasRangeEnds) => HeadSize + step switch
    {
        RangeStep.Get get => LengthsSize + get.Keys.Start.Length + get.Keys.End.Length + (NumbersOfGet * sizeof(long)),
        RangeStep.Put put => LengthsSize + put.Key.Length + put.Value.Length + sizeof(long),
        RangeStep.Delete delete => LengthsSize + delete.Keys.Start.Length + delete.Keys.End.Length,
        RangeStep.Nested nested => SizeOf(nested.Transaction, hasRangeEnds),
        _ => sizeof(long),
    };

    private static void Write(ref Span<byte> body, RangeStep step, bool hasRangeEnds)
    {
        switch (step)
        {
            case RangeStep.Get get:
                WriteHead(ref body, Get, FlagsOf(get));
                WriteBytes(ref body, get.Keys.Start);
                WriteBytes(ref body, get.Keys.End);
                WriteNumbers(ref body, get.Limit, (long)get.SortBy, get.Modified.Min, get.Modified.Max, get.Created.Min, get.Created.Max);
                break;
            case RangeStep.Put put:
                WriteHead(ref body, Put, FlagsOf(put));
                WriteBytes(ref body, put.Key);
                WriteBytes(ref body, put.Value);
                WriteNumbers(ref body, put.Lease);
                break;
            case RangeStep.Delete delete:
                WriteHead(ref body, Delete, delete.ReturnsPrevious ? ReturnsPrevious : 0);
                WriteBytes(ref body, delete.Keys.Start);
                WriteBytes(ref body, delete.Keys.End);
                break;
            case RangeStep.KeysOfLease keys:
                WriteHead(ref body, KeysOfLease);
                WriteNumbers(ref body, keys.Lease);
                break;
            case RangeStep.Nested nested:
                WriteHead(ref body, Nested);
                Write(ref body, nested.Transaction, hasRangeEnds);
                break;
        }
    }

    private static int FlagsOf(RangeStep.Get get) =>
        (get.IsDescending ? Descending : 0) | (get.OmitsValues ? OmitsValues : 0) | (get.OnlyCounts ? OnlyCounts : 0);

    private static int FlagsOf(RangeStep.Put put) =>
        (put.ReturnsPrevious ? ReturnsPrevious : 0) | (put.KeepsValue ? KeepsValue : 0) | (put.KeepsLifetime ? KeepsLifetime : 0);

    private static void WriteHead(ref Span<byte> body, byte kind, int flags = 0)
    {
        body[0] = kind;
        body[1] = (byte)flags;
        body = body[HeadSize..];
    }

    private static void WriteNumbers(ref Span<byte> body, params ReadOnlySpan<long> numbers)
    {
        foreach (var number in numbers)
        {
            BinaryPrimitives.WriteInt64LittleEndian(body, number);
            body = body[sizeof(long)..];
        }
    }

    private static RangeTransaction? Read(ref ReadOnlyMemory<byte> body, int depth, bool hasRangeEnds) =>
        depth <= RangeTransaction.MaxDepth && TryReadNumber(ref body, out var maxAnswerBytes) && maxAnswerBytes >= 0
        && TryReadConditions(ref body, out var conditions) && (!hasRangeEnds || TryReadRangeEnds(ref body, ref conditions))
        && ReadSteps(ref body, depth, hasRangeEnds) is { } then && ReadSteps(ref body, depth, hasRangeEnds) is { } otherwise
            ? new RangeTransaction(conditions, then, otherwise) { MaxAnswerBytes = maxAnswerBytes }
            : null;

    private static bool TryReadRangeEnds(ref ReadOnlyMemory<byte> body, ref ImmutableArray<Condition> conditions)
    {
        var read = conditions.ToBuilder();
        for (var i = 0; i < read.Count; i++)
        {
            if (!TryReadBytes(ref body, out var end) || !new KeyInterval(read[i].Key, end).HasOnlyUserKeys)
            {
                return false;
            }

            read[i] = read[i] with { End = end };
        }

        conditions = read.ToImmutable();
        return true;
    }

    private static ImmutableArray<RangeStep>? ReadSteps(ref ReadOnlyMemory<byte> body, int depth, bool hasRangeEnds)
    {
        if (!TryReadCount(ref body, HeadSize + sizeof(long), out var count))
        {
            return null;
        }

        var steps = ImmutableArray.CreateBuilder<RangeStep>(count);
        while (steps.Count < count && ReadStep(ref body, depth, hasRangeEnds) is { } step)
        {
            steps.Add(step);
        }

        return steps.Count == count ? steps.MoveToImmutable() : null;
    }

    private static RangeStep? ReadStep(ref ReadOnlyMemory<byte> body, int depth, bool hasRangeEnds)
    {
        if (body.Span is not [var kind, var flags, ..])
        {
            return null;
        }

        body = body[HeadSize..];
        return (kind, flags) switch
        {
            (Get, < 8) when ReadGet(ref body) is { } get =>
                get with { IsDescending = Has(Descending), OmitsValues = Has(OmitsValues), OnlyCounts = Has(OnlyCounts) },
            (Put, < 8) when TryReadBytes(ref body, out var key) && !key.IsEmpty && !SystemKeys.Contains(key.Span)
                && TryReadBytes(ref body, out var value) && TryReadNumber(ref body, out var lease) =>
                new RangeStep.Put(key, value, lease)
                {
                    ReturnsPrevious = Has(ReturnsPrevious),
                    KeepsValue = Has(KeepsValue),
                    KeepsLifetime = Has(KeepsLifetime),
                },
            (Delete, < 2) when ReadInterval(ref body) is { } keys => new RangeStep.Delete(keys, Has(ReturnsPrevious)),
            (KeysOfLease, 0) when TryReadNumber(ref body, out var lease) => new RangeStep.KeysOfLease(lease),
            (Nested, 0) when Read(ref body, depth + 1, hasRangeEnds) is { } inner => new RangeStep.Nested(inner),
            _ => null,
        };

        bool Has(int flag) => (flags & flag) != 0;
    }

    private static RangeStep.Get? ReadGet(ref ReadOnlyMemory<byte> body) =>
        ReadInterval(ref body) is { } keys && TryReadNumber(ref body, out var limit)
        && TryReadNumber(ref body, out var sortBy) && sortBy is >= 0 and <= (long)SortTarget.Value
        && ReadFilter(ref body) is { } modified && ReadFilter(ref body) is { } created
            ? new RangeStep.Get(keys) { Limit = limit, SortBy = (SortTarget)sortBy, Modified = modified, Created = created }
            : null;

    private static KeyInterval? ReadInterval(ref ReadOnlyMemory<byte> body) =>
        TryReadBytes(ref body, out var start) && TryReadBytes(ref body, out var end)
        && new KeyInterval(start, end) is { Start.IsEmpty: false, HasOnlyUserKeys: true } keys
            ? keys
            : null;

    private static RevisionFilter? ReadFilter(ref ReadOnlyMemory<byte> body) =>
        TryReadNumber(ref body, out var min) && TryReadNumber(ref body, out var max) ? new RevisionFilter(min, max) : null;

    private static bool TryReadNumber(ref ReadOnlyMemory<byte> body, out long number)
    {
        var isRead = BinaryPrimitives.TryReadInt64LittleEndian(body.Span, out number);
        body = isRead ? body[sizeof(long)..] : body;
        return isRead;
    }
}
