using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Transport.Codec;

/// <summary>Encodes and decodes the messages with which nodes compare their fitness to lead.</summary>
internal static class FitnessCodec
{
    public static Wire.FitnessReport ToWire(FitnessReport message) => new()
    {
        Handicap = (uint)message.Handicap,
        Asks = (uint)message.Asks,
        SyncMicroseconds = uint.CreateSaturating(message.SyncTime.Ticks / TimeSpan.TicksPerMicrosecond),
        IsStuck = message.IsStuck,
        Hears = { message.Hears.Select(id => id.Value) },
    };

    public static FitnessReport FromWire(Wire.FitnessReport wire, ref FieldChecks checks)
    {
        checks.Require(wire.Handicap <= (uint)Handicap.LinksStall, "it has a handicap that this version does not know");
        checks.Require(wire.Asks <= (uint)Inquiry.ReportsAndProbes, "it has a question that this version does not know");
        checks.Require(wire.Hears.Count <= MembershipCodec.MaxMembers, "it has too many members");
        return new FitnessReport(
            (Handicap)wire.Handicap,
            (Inquiry)wire.Asks,
            TimeSpan.FromTicks(wire.SyncMicroseconds * TimeSpan.TicksPerMicrosecond),
            wire.IsStuck,
            [.. wire.Hears.Select(id => new NodeId(id))]);
    }

    public static (Wire.FitnessProbe Head, ReadOnlyMemory<byte> Tail) ToWire(FitnessProbe message) =>
        (new Wire.FitnessProbe(), message.Padding);

    public static FitnessProbe FromWire(Wire.FitnessProbe wire, ReadOnlyMemory<byte> tail, ref FieldChecks checks) => new(tail);
}
