using System.Buffers;
using MessagePack;

namespace Keva.Serf.Wire;

/// <summary>
/// Writes MessagePack as Serf agents do. Strings and byte arrays both use the "raw" type of the format's first version,
/// and numbers use their shortest form.
/// </summary>
internal sealed class WireWriter
{
    private readonly ArrayBufferWriter<byte> output = new(128);

    private delegate void WriteValue(ref MessagePackWriter writer);

    public byte[] ToArray() => output.WrittenSpan.ToArray();

    /// <summary>Writes one byte without MessagePack encoding. This is used for the type byte in front of a message.</summary>
    public WireWriter Byte(byte value) => Verbatim([value]);

    /// <summary>Writes bytes unchanged.</summary>
    public WireWriter Verbatim(ReadOnlySpan<byte> bytes)
    {
        output.Write(bytes);
        return this;
    }

    public WireWriter Nil() => Write((ref writer) => writer.WriteNil());

    public WireWriter Map(int count) => Write((ref writer) => writer.WriteMapHeader(count));

    public WireWriter Array(int count) => Write((ref writer) => writer.WriteArrayHeader(count));

    public WireWriter Key(string name) => Text(name);

    public WireWriter Text(string text) => Write((ref writer) => writer.Write(text));

    public WireWriter Bytes(byte[]? bytes) => Write((ref writer) => writer.Write(bytes));

    public WireWriter Bool(bool value) => Write((ref writer) => writer.Write(value));

    public WireWriter Unsigned(ulong value) => Write((ref writer) => writer.Write(value));

    public WireWriter Signed(long value) => Write((ref writer) => writer.Write(value));

    public WireWriter Number(double value) => Write((ref writer) => writer.Write(value));

    private WireWriter Write(WriteValue write)
    {
        var writer = new MessagePackWriter(output) { OldSpec = true };
        write(ref writer);
        writer.Flush();
        return this;
    }
}
