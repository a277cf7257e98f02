using Keva.Raft.Messages;

namespace Keva.Node.Transport.Codec;

/// <summary>
/// Encodes and decodes the messages that a node sends on behalf of a client: read index requests, forwarded client requests, the
/// answers to both, and the readings that order clients' writes.
/// </summary>
internal static class ClientCodec
{
    public static Wire.ReadIndexRequest ToWire(ReadIndexRequest message) => new()
    {
        Term = message.Term.Value,
        ReadId = message.ReadId,
    };

    public static ReadIndexRequest FromWire(Wire.ReadIndexRequest wire, ref FieldChecks checks) => new(
        checks.PositiveTerm(wire.Term),
        checks.Number(wire.ReadId, "the read's number"));

    public static Wire.ReadIndexResponse ToWire(ReadIndexResponse message) => new()
    {
        Term = message.Term.Value,
        ReadId = message.ReadId,
        ReadIndex = message.ReadIndex.Value,
        Confirmed = message.Confirmed,
        TermIdentity = message.TermIdentity,
    };

    public static ReadIndexResponse FromWire(Wire.ReadIndexResponse wire, ref FieldChecks checks) => new(
        checks.PositiveTerm(wire.Term),
        checks.Number(wire.ReadId, "the read's number"),
        checks.Index(wire.ReadIndex, "the read index"),
        wire.Confirmed)
    {
        TermIdentity = wire.TermIdentity,
    };

    public static Wire.RevisionReading ToWire(RevisionReading message) => new() { Revision = message.Revision };

    public static RevisionReading FromWire(Wire.RevisionReading wire, ref FieldChecks checks) => new(checks.Reading(wire.Revision));

    public static (Wire.ClientRequest Head, ReadOnlyMemory<byte> Tail) ToWire(ClientRequest message) =>
        (new Wire.ClientRequest { Number = message.Number }, message.Content);

    public static ClientRequest FromWire(Wire.ClientRequest wire, ReadOnlyMemory<byte> tail, ref FieldChecks checks) =>
        new(checks.Number(wire.Number, "the number"), tail);

    public static (Wire.ClientAnswer Head, ReadOnlyMemory<byte> Tail) ToWire(ClientAnswer message) =>
        (new Wire.ClientAnswer { Number = message.Number }, message.Content);

    public static ClientAnswer FromWire(Wire.ClientAnswer wire, ReadOnlyMemory<byte> tail, ref FieldChecks checks) =>
        new(checks.Number(wire.Number, "the number"), tail);
}
