using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Keva.Store.Ranges;

namespace Keva.Store.Commands;

/// <summary>
/// Encodes and decodes commands. An encoded command is the payload of a log entry. Little endian:
/// <code>
/// origin session : uint64 | origin sequence : uint64 | version : byte = 1 to 3 | kind : byte | body | only in version 3: trailer
/// body of Set (1)      key length : uint32 | key | value, to the end
/// body of Delete (2)   key, to the end
/// body of Transaction (3)   in the form of <see cref="TransactionCodec"/>
/// body of TimedTransaction (4)   time : int64 | in the form of <see cref="TransactionCodec"/>
/// body of EndDue (5)   time : int64
/// body of TokenTransaction (6) and of later kinds   like TimedTransaction
/// body of RangeTransaction (11) and RangeComparison (13)   time : int64 | in the form of <see cref="RangeTransactionCodec"/>
/// body of Advance (14)   revision : int64
/// </code>
/// In version 2, the records that the command writes get the fast hash (<see cref="RecordHash"/>). Nothing else differs.
/// Version 3 adds a <see cref="CommandTrailer"/> to version 2. Only transactions with a time use it, also etcd's.
/// The highest bit of the version is a flag (<see cref="DropRepeatsFirst"/>).
/// These bytes may stay in a journal indefinitely. So each new command gets a new kind number. If the encoding of an existing command
/// changes, the new encoding gets a new version, and the old version must remain readable. A node cannot apply a kind that it does not
/// know. So a cluster may use a new kind of command only when all its members can read it (<see cref="CommandVersions"/>).
/// </summary>
/// <remarks>
/// Reading never throws, and does not copy keys or values. The decoder accepts only the exact encoding, but it does not limit the length of
/// keys and values, and does not require that keys are UTF-8. Those rules are only for new proposals. The state machine must not enforce
/// them, for two reasons. First, the length limits differ between nodes while a setting is being changed. Second, a committed entry must
/// still be applied after a limit has been lowered. Call <see cref="IsWellFormed"/> before an untrusted payload goes into the log, because
/// a committed payload that cannot be read stops every node.
/// </remarks>
internal static class CommandCodec
{
    private const byte Version = 1;
    private const byte VersionWithFastHash = 2;
    private const byte VersionWithTrailer = 3;
    private const byte DropsRepeatsFlag = 0x80;
    private const int VersionAt = 16;
    private const int KindAt = 17;
    private const int EnvelopeSize = 18;
    private const int LengthSize = 4;
    private const int TimeSize = sizeof(long);

    public static byte[] Encode(ProposalOrigin origin, SetCommand command)
    {
        RequireKey(command.Key);
        var bytes = Begin(origin, CommandKind.Set, checked(LengthSize + command.Key.Length + command.Value.Length));
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(EnvelopeSize), (uint)command.Key.Length);
        command.Key.Span.CopyTo(bytes.AsSpan(EnvelopeSize + LengthSize));
        command.Value.Span.CopyTo(bytes.AsSpan(EnvelopeSize + LengthSize + command.Key.Length));
        return bytes;
    }

    public static byte[] Encode(ProposalOrigin origin, DeleteCommand command)
    {
        RequireKey(command.Key);
        var bytes = Begin(origin, CommandKind.Delete, command.Key.Length);
        command.Key.Span.CopyTo(bytes.AsSpan(EnvelopeSize));
        return bytes;
    }

    public static byte[] Encode(ProposalOrigin origin, Transaction command)
    {
        foreach (var condition in command.If)
        {
            RequireKey(condition.Key);
        }

        foreach (var step in command.Then.Concat(command.Else))
        {
            RequireKey(step.Key);
        }

        var kind = command.Kind;
        var isTimed = kind != CommandKind.Transaction;
        var timeSize = isTimed ? TimeSize : 0;
        var bytes = Begin(origin, kind, checked(timeSize + TransactionCodec.SizeOf(command, isTimed)), command.Author, command.Time);
        if (isTimed)
        {
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(EnvelopeSize), command.Time);
        }

        TransactionCodec.Write(bytes.AsSpan(EnvelopeSize + timeSize), command, isTimed);
        return bytes;
    }

    public static byte[] Encode(ProposalOrigin origin, EndDueCommand command)
    {
        var bytes = Begin(origin, CommandKind.EndDue, TimeSize);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(EnvelopeSize), command.Time);
        return bytes;
    }

    internal static byte[] Encode(ProposalOrigin origin, AdvanceCommand command)
    {
        var bytes = Begin(origin, command.Kind, sizeof(long));
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(EnvelopeSize), command.Revision);
        return bytes;
    }

    /// <summary>Returns null if the payload is another command, or is malformed.</summary>
    internal static AdvanceCommand? ReadAdvance(ReadOnlyMemory<byte> payload) =>
        payload.Length == EnvelopeSize + sizeof(long) && (CommandKind)payload.Span[KindAt] == CommandKinds.Advance
        && BinaryPrimitives.ReadInt64LittleEndian(payload.Span[EnvelopeSize..]) is >= 0 and <= AdvanceCommand.MaxRevision and var revision
            ? new AdvanceCommand(revision)
            : null;

    internal static byte[] Encode(ProposalOrigin origin, RangeTransaction command)
    {
        var bytes = Begin(origin, command.Kind, checked(TimeSize + (int)RangeTransactionCodec.SizeOf(command)), command.Author);
        bytes.AsSpan(EnvelopeSize, TimeSize).Clear();
        var body = bytes.AsSpan(EnvelopeSize + TimeSize);
        RangeTransactionCodec.Write(ref body, command);
        return bytes;
    }

    /// <summary>Reads a <see cref="RangeTransaction"/> of either kind; null if the body is malformed.</summary>
    internal static RangeTransaction? ReadRanges(in CommandEnvelope envelope, out long time) =>
        TryReadTime(envelope.Body, out time) && (envelope.Trailer?.Time ?? time) == time
        && RangeTransactionCodec.Read(envelope.Body[TimeSize..], envelope.Kind) is { } read
            ? envelope.Trailer is { } trailer ? read with { Author = trailer.Author } : read
            : null;

    /// <summary>The leader's time in a command; 0 if the command has none.</summary>
    internal static long TimeOf(ReadOnlyMemory<byte> payload) =>
        DependsOnTime(payload) && TryReadTime(payload[EnvelopeSize..], out var time) ? time : 0;

    /// <summary>Whether the leader must write the current time into the command when the command enters the log.</summary>
    public static bool DependsOnTime(ReadOnlyMemory<byte> payload) =>
        payload.Length >= EnvelopeSize + TimeSize
        && (CommandKind)payload.Span[KindAt] is > CommandKind.Transaction and not CommandKinds.Advance;

    /// <summary>
    /// Returns the payload as it enters the log. If the command depends on time, the result is a copy that contains the leader's time. It
    /// is a copy because the proposer may still need the original, to propose it to another leader. All other commands are returned as they
    /// are.
    /// </summary>
    /// <param name="payload">A well-formed command.</param>
    /// <param name="time">The leader's time, in milliseconds since 1970.</param>
    public static ReadOnlyMemory<byte> WithTime(ReadOnlyMemory<byte> payload, long time)
    {
        if (!DependsOnTime(payload))
        {
            return payload;
        }

        var bytes = payload.ToArray();
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(EnvelopeSize), time);
        if (VersionOf(bytes) == VersionWithTrailer)
        {
            CommandTrailer.WriteTime(bytes, time);
        }

        return bytes;
    }

    /// <summary>Returns a copy of the payload with another origin.</summary>
    public static ReadOnlyMemory<byte> WithOrigin(ReadOnlyMemory<byte> payload, ProposalOrigin origin)
    {
        var bytes = payload.ToArray();
        WriteOrigin(bytes, origin);
        return bytes;
    }

    /// <summary>Reads everything in front of the body. Returns false if the version or the kind is unknown.</summary>
    public static bool TryReadEnvelope(ReadOnlyMemory<byte> payload, out CommandEnvelope envelope)
    {
        envelope = default;
        var span = payload.Span;
        if (span.Length < EnvelopeSize || VersionOf(span) is < Version or > VersionWithTrailer)
        {
            return false;
        }

        var kind = (CommandKind)span[KindAt];
        var hasTrailer = VersionOf(span) == VersionWithTrailer;
        var trailer = hasTrailer && kind != CommandKind.EndDue && DependsOnTime(payload) ? CommandTrailer.Read(span[EnvelopeSize..]) : null;
        if (!kind.IsKnown() || (hasTrailer && trailer is null))
        {
            return false;
        }

        var origin = new ProposalOrigin(
            BinaryPrimitives.ReadUInt64LittleEndian(span),
            BinaryPrimitives.ReadUInt64LittleEndian(span[8..]));
        envelope = new CommandEnvelope(origin, kind, payload[EnvelopeSize..^(trailer?.Size ?? 0)])
        {
            UsesFastHash = VersionOf(span) >= VersionWithFastHash,
            DropsRepeatsFirst = (span[VersionAt] & DropsRepeatsFlag) != 0,
            Trailer = trailer,
        };
        return true;
    }

    /// <summary>Reads the body of a <see cref="CommandKind.Set"/>. The key and the value point into the body.</summary>
    public static bool TryReadSet(ReadOnlyMemory<byte> body, out SetCommand command)
    {
        command = default;
        if (body.Length < LengthSize)
        {
            return false;
        }

        var keyLength = BinaryPrimitives.ReadUInt32LittleEndian(body.Span);
        if (keyLength == 0 || keyLength > body.Length - LengthSize)
        {
            return false;
        }

        command = new SetCommand(body.Slice(LengthSize, (int)keyLength), body[(LengthSize + (int)keyLength)..]);
        return true;
    }

    /// <summary>Reads the body of a <see cref="CommandKind.Delete"/>. The key points into the body.</summary>
    public static bool TryReadDelete(ReadOnlyMemory<byte> body, out DeleteCommand command)
    {
        command = new DeleteCommand(body);
        return !body.IsEmpty;
    }

    /// <summary>Reads a transaction of any kind. Keys and values point into the body. Returns false for any other command.</summary>
    public static bool TryReadTransaction(in CommandEnvelope envelope, [NotNullWhen(true)] out Transaction? command)
    {
        command = null;
        var body = envelope.Body;
        var time = 0L;
        var isTimed = envelope.Kind != CommandKind.Transaction;
        if (!envelope.Kind.IsTransaction() || (isTimed && !TryReadTime(body, out time)))
        {
            return false;
        }

        body = isTimed ? body[TimeSize..] : body;
        if (!TransactionCodec.TryRead(body, isTimed, out var read))
        {
            return false;
        }

        // Refuse a transaction whose stored kind differs from the kind that its content requires.
        read = read with { Time = time, IsKeptInBrief = envelope.Kind.IsKeptInBrief(), Author = envelope.Trailer?.Author };
        command = read.Kind == envelope.Kind && (envelope.Trailer?.Time ?? time) == time ? read : null;
        return command is not null;
    }

    /// <summary>Reads the body of a <see cref="CommandKind.EndDue"/>.</summary>
    public static bool TryReadEndDue(ReadOnlyMemory<byte> body, out EndDueCommand command)
    {
        var isRead = TryReadTime(body, out var time) && body.Length == TimeSize;
        command = new EndDueCommand(time);
        return isRead;
    }

    /// <summary>
    /// Reads a command that a client can send. Its keys and values point into the payload. Returns false for a command that clients cannot
    /// send.
    /// </summary>
    public static bool TryReadCommand(ReadOnlyMemory<byte> payload, [NotNullWhen(true)] out ICommand? command)
    {
        command = null;
        if (TryReadEnvelope(payload, out var envelope))
        {
            command = envelope.Kind switch
            {
                CommandKind.Set => TryReadSet(envelope.Body, out var set) ? set : null,
                CommandKind.Delete => TryReadDelete(envelope.Body, out var delete) ? delete : null,
                CommandKinds.Advance => ReadAdvance(payload),
                var kind when kind.IsRangeTransaction() => ReadRanges(envelope, out _),
                _ => TryReadTransaction(envelope, out var transaction) ? transaction : null,
            };
        }

        return command is not null;
    }

    /// <summary>Whether <see cref="StateMachine.Apply"/> can apply this payload.</summary>
    public static bool IsWellFormed(ReadOnlyMemory<byte> payload) =>
        TryReadEnvelope(payload, out var envelope) && envelope.Kind switch
        {
            CommandKind.Set => TryReadSet(envelope.Body, out _),
            CommandKind.Delete => TryReadDelete(envelope.Body, out _),
            CommandKind.EndDue => TryReadEndDue(envelope.Body, out _),
            CommandKinds.Advance => ReadAdvance(payload) is not null,
            var kind when kind.IsRangeTransaction() => ReadRanges(envelope, out _) is not null,
            _ => TryReadTransaction(envelope, out _),
        };

    // Refuse negative times and unrealistically large ones, so that adding to the time cannot overflow.
    private static bool TryReadTime(ReadOnlyMemory<byte> body, out long time)
    {
        time = body.Length < TimeSize ? -1 : BinaryPrimitives.ReadInt64LittleEndian(body.Span);
        return time is >= 0 and < long.MaxValue / 2;
    }

    private static int VersionOf(ReadOnlySpan<byte> payload) => payload[VersionAt] & ~DropsRepeatsFlag;

    private static void RequireKey(ReadOnlyMemory<byte> key)
    {
        if (key.IsEmpty)
        {
            throw new ArgumentException("A key in a command must not be empty.", nameof(key));
        }
    }

    private static byte[] Begin(ProposalOrigin origin, CommandKind kind, int bodySize, string? author = null, long time = 0)
    {
        CommandTrailer? trailer = author is null ? null : new(author, time);
        var bytes = GC.AllocateUninitializedArray<byte>(checked(EnvelopeSize + bodySize + (trailer?.Size ?? 0)));
        WriteOrigin(bytes, origin);
        bytes[VersionAt] = trailer is null ? Version : VersionWithTrailer;
        bytes[KindAt] = (byte)kind;
        trailer?.Write(bytes);
        return bytes;
    }

    /// <summary>
    /// The records that the command writes get the fast hash. That needs <see cref="CommandVersions.FastHash"/>. The choice is part of the
    /// log entry, so all replicas choose alike, whenever they have heard of the cluster's version.
    /// </summary>
    internal static void UseFastHash(Span<byte> payload) =>
        payload[VersionAt] = (byte)(Math.Max(VersionOf(payload), VersionWithFastHash) | (payload[VersionAt] & DropsRepeatsFlag));

    /// <summary>
    /// If the command pushes out versions of keys, it begins with the versions that a newer version repeats. That needs
    /// <see cref="CommandVersions.Repeats"/>. Like the fast hash, the choice is part of the log entry.
    /// </summary>
    internal static void DropRepeatsFirst(Span<byte> payload) => payload[VersionAt] |= DropsRepeatsFlag;

    internal static void WriteOrigin(Span<byte> bytes, ProposalOrigin origin)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, origin.Session);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[8..], origin.Sequence);
    }
}
