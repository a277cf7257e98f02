using System.Collections.Frozen;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Google.Protobuf;
using Keva.Raft.Messages;
using static Keva.Node.Transport.Codec.PeerMessageType;

namespace Keva.Node.Transport.Codec;

/// <summary>
/// Encodes and decodes Raft messages (<c>peer.proto</c>, docs/development/PROTOCOL.md). Decoding is strict: a decoded message is complete,
/// its numbers are in range, and it satisfies the rules that the documentation of its C# record states. So the Raft core gets only messages
/// that a correct server could have sent.
/// </summary>
internal static class PeerMessageCodec
{
    /// <summary>
    /// All types of message that nodes exchange. Each type has a number, which is part of the protocol and never changes its meaning.
    /// </summary>
    public static readonly IReadOnlyList<PeerMessageType> Types =
    [
        Create(16, Wire.PreVoteRequest.Parser, ElectionCodec.ToWire, ElectionCodec.FromWire),
        Create(17, Wire.PreVoteResponse.Parser, ElectionCodec.ToWire, ElectionCodec.FromWire),
        Create(18, Wire.VoteRequest.Parser, ElectionCodec.ToWire, ElectionCodec.FromWire),
        Create(19, Wire.VoteResponse.Parser, ElectionCodec.ToWire, ElectionCodec.FromWire),
        Create(20, Wire.TimeoutNow.Parser, ElectionCodec.ToWire, ElectionCodec.FromWire),
        Create(21, Wire.AppendEntriesRequest.Parser, ReplicationCodec.ToWire, ReplicationCodec.FromWire),
        Create(22, Wire.AppendEntriesAccepted.Parser, ReplicationCodec.ToWire, ReplicationCodec.FromWire),
        Create(23, Wire.AppendEntriesRejected.Parser, ReplicationCodec.ToWire, ReplicationCodec.FromWire),
        Create(24, Wire.HeartbeatRequest.Parser, ReplicationCodec.ToWire, ReplicationCodec.FromWire),
        Create(25, Wire.HeartbeatResponse.Parser, ReplicationCodec.ToWire, ReplicationCodec.FromWire),
        Create(26, Wire.InstallSnapshotRequest.Parser, SnapshotCodec.ToWire, SnapshotCodec.FromWire),
        Create(27, Wire.InstallSnapshotResponse.Parser, SnapshotCodec.ToWire, SnapshotCodec.FromWire),
        Create(28, Wire.ForwardProposals.Parser, ForwardingCodec.ToWire, ForwardingCodec.FromWire),
        Create(29, Wire.ForwardRefused.Parser, ForwardingCodec.ToWire, ForwardingCodec.FromWire),
        Create(30, Wire.ReadIndexRequest.Parser, ClientCodec.ToWire, ClientCodec.FromWire),
        Create(31, Wire.ReadIndexResponse.Parser, ClientCodec.ToWire, ClientCodec.FromWire),
        Create(32, Wire.CommitNotice.Parser, ReplicationCodec.ToWire, ReplicationCodec.FromWire),
        Create(33, Wire.ForwardChange.Parser, MembershipCodec.ToWire, MembershipCodec.FromWire),
        Create(34, Wire.ForwardChangeAnswer.Parser, MembershipCodec.ToWire, MembershipCodec.FromWire),
        Create(35, Wire.ForwardTransfer.Parser, MembershipCodec.ToWire, MembershipCodec.FromWire),
        Create(36, Wire.MembershipEnded.Parser, MembershipCodec.ToWire, MembershipCodec.FromWire),
        Create(37, Wire.ConditionReport.Parser, HealthCodec.ToWire, HealthCodec.FromWire),
        Create(38, Wire.HealthReport.Parser, HealthCodec.ToWire, HealthCodec.FromWire),
        Create(39, Wire.ForwardBarrier.Parser, ForwardingCodec.ToWire, ForwardingCodec.FromWire),
        Create(40, Wire.ForwardBarrierSet.Parser, ForwardingCodec.ToWire, ForwardingCodec.FromWire),
        Create(41, Wire.ClientRequest.Parser, ClientCodec.ToWire, ClientCodec.FromWire),
        Create(42, Wire.ClientAnswer.Parser, ClientCodec.ToWire, ClientCodec.FromWire),
        Create(44, Wire.RevisionReading.Parser, ClientCodec.ToWire, ClientCodec.FromWire),
        Create(45, Wire.HistoryProbe.Parser, HistoryCodec.ToWire, HistoryCodec.FromWire),
        Create(46, Wire.HistoryAnswer.Parser, HistoryCodec.ToWire, HistoryCodec.FromWire),
        Create(47, Wire.QuarantineNotice.Parser, HistoryCodec.ToWire, HistoryCodec.FromWire),
        Create(52, Wire.FitnessReport.Parser, FitnessCodec.ToWire, FitnessCodec.FromWire),
        Create(53, Wire.FitnessProbe.Parser, FitnessCodec.ToWire, FitnessCodec.FromWire),
    ];

    private static readonly FrozenDictionary<Type, PeerMessageType> ByRecord = Types.ToFrozenDictionary(type => type.Record);

    private static readonly PeerMessageType?[] ByNumber =
        [.. Enumerable.Range(0, byte.MaxValue + 1).Select(number => Types.SingleOrDefault(type => type.Number == number))];

    /// <summary>Encodes a message. The result refers to the message's payloads instead of copying them.</summary>
    public static EncodedMessage Encode(RaftMessage message) => ByRecord.TryGetValue(message.GetType(), out var type)
        ? type.Encode(message)
        : throw new ArgumentException($"{message.GetType().Name} has no form on the wire", nameof(message));

    /// <summary>
    /// Reads the body of a frame. Payloads of the message refer to <paramref name="body"/>, so the caller must not modify that memory
    /// afterwards. Returns false with the reason unless the body is exactly one valid message of the type that <paramref name="number"/>
    /// identifies.
    /// </summary>
    /// <param name="attachment">The message's tail, if the tail has arrived by itself.</param>
    public static bool TryDecode(
        byte number,
        ReadOnlyMemory<byte> body,
        [NotNullWhen(true)] out RaftMessage? message,
        out string problem,
        ReadOnlyMemory<byte> attachment = default)
    {
        var checks = new FieldChecks();
        var type = ByNumber[number];
        checks.Require(type is not null, "no message of this type can come here");
        message = null;
        try
        {
            message = type?.Decode(body, attachment, ref checks);
        }
        catch (InvalidProtocolBufferException)
        {
            checks.Require(condition: false, "it is not a protobuf message");
        }

        problem = checks.Problem is null ? "" : $"malformed {NameOf(number)}: {checks.Problem}";
        message = checks.Problem is null ? message : null;
        return message is not null;
    }

    /// <summary>The name of the message with this number, or the number itself if no message has it.</summary>
    public static string NameOf(byte number) => ByNumber[number]?.Record.Name ?? number.ToString(CultureInfo.InvariantCulture);
}
