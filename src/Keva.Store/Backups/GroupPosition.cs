using Keva.Store.Layouts;

namespace Keva.Store.Backups;

/// <summary>An entry in the log of a Raft group. A repair compares it with the logs of the surviving replicas.</summary>
internal sealed record GroupPosition(uint Group, long Index, long Term)
{
    /// <summary>Returns null for malformed input.</summary>
    public static GroupPosition? Decode(ReadOnlyMemory<byte> bytes) =>
        new FieldReader(bytes) is var reader && Read(reader) is var position && reader.IsComplete ? position : null;

    public static GroupPosition Read(FieldReader reader) => new((uint)reader.Number(uint.MaxValue), reader.Number(), reader.Number());

    public FieldWriter Write(FieldWriter writer) => writer.Number(Group).Number(Index).Number(Term);
}
