using System.Buffers;
using System.Text;
using MessagePack;

namespace Keva.Serf.Wire;

/// <summary>
/// Writes MessagePack as Serf agents do. Strings and byte arrays both use the "raw" type of the format's first version,
/// and numbers use their shortest form.
/// </summary>
internal sealed class WireWriter
{
    /// <summary>The size of the longest number or header.</summary>
    private const int MaxToken = 9;

    private readonly ArrayBufferWriter<byte> output = new(128);

    private delegate bool TryWrite<in T>(Span<byte> destination, T value, out int length);

    public byte[] ToArray() => output.WrittenSpan.ToArray();

    /// <summary>Writes one byte without MessagePack encoding. This is used for the type byte in front of a message.</summary>
    public WireWriter Byte(byte value) => Verbatim([value]);

    /// <summary>Writes bytes unchanged.</summary>
    public WireWriter Verbatim(ReadOnlySpan<byte> bytes)
    {
        output.Write(bytes);
        return this;
    }

    public WireWriter Nil() => Byte(MessagePackCode.Nil);

    public WireWriter Map(int count) => Write(MessagePackPrimitives.TryWriteMapHeader, count);

    public WireWriter Array(int count) => Write(MessagePackPrimitives.TryWriteArrayHeader, count);

    public WireWriter Key(string name) => Text(name);

    public WireWriter Text(string text)
    {
        RawHeader(Encoding.UTF8.GetByteCount(text));
        Encoding.UTF8.GetBytes(text, output);
        return this;
    }

    public WireWriter Bytes(byte[]? bytes) => bytes is null ? Nil() : RawHeader(bytes.Length).Verbatim(bytes);

    public WireWriter Bool(bool value) => Write(MessagePackPrimitives.TryWriteBoolean, value);

    public WireWriter Unsigned(ulong value) => Write(MessagePackPrimitives.TryWriteUInt64, value);

    public WireWriter Signed(long value) => Write(MessagePackPrimitives.TryWriteInt64, value);

    public WireWriter Number(double value) => Write(MessagePackPrimitives.TryWriteDouble, value);

    /// <summary>The "raw" type has the headers of today's strings, except for the header with an 8-bit length.</summary>
    private WireWriter RawHeader(int length) => length is > MessagePackRange.MaxFixStringLength and <= byte.MaxValue
        ? Verbatim([MessagePackCode.Str16, 0, (byte)length])
        : Write(MessagePackPrimitives.TryWriteStringHeader, length);

    private WireWriter Write<T>(TryWrite<T> write, T value)
    {
        write(output.GetSpan(MaxToken), value, out var length);
        output.Advance(length);
        return this;
    }
}
