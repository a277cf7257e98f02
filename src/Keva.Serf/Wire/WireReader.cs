using System.Buffers;
using System.Text;
using System.Text.Unicode;
using MessagePack;

namespace Keva.Serf.Wire;

/// <summary>
/// Reads one MessagePack object as all versions of Serf agents write it: strings in the old and the new form, numbers of any width, and nil
/// for the zero value of every type. Invalid bytes cause a <see cref="MalformedMessageException"/>.
/// </summary>
internal ref struct WireReader
{
    /// <summary>Every field name in the protocol is shorter than this.</summary>
    private const int MaxKey = 32;

    private readonly ReadOnlyMemory<byte> bytes;
    private MessagePackReader reader;

    /// <summary>Checks that the object is complete. So no length or count in it can exceed the size of the input.</summary>
    public WireReader(ReadOnlyMemory<byte> bytes)
    {
        Measure(bytes);
        this.bytes = bytes;
        reader = new MessagePackReader(bytes);
    }

    public ReadOnlyMemory<byte> Rest => bytes[(int)reader.Consumed..];

    /// <summary>Returns the number of key-value pairs that follow.</summary>
    public int ReadMap() => HasValue(MessagePackType.Map) ? reader.ReadMapHeader() : 0;

    /// <summary>Returns the number of elements that follow; null for nil.</summary>
    public int? ReadArray() => HasValue(MessagePackType.Array) ? reader.ReadArrayHeader() : null;

    /// <summary>Returns the name of a field. Returns an empty string if the name is too long to be a known one.</summary>
    public string ReadKey()
    {
        var raw = reader.IsNil ? throw new MalformedMessageException("a field has no name") : ReadRawString();
        return raw.Length > MaxKey ? "" : Decode(raw);
    }

    public string ReadText() => Decode(ReadRawString());

    /// <summary>Reads a string that may contain any bytes. Bytes that are not UTF-8 are replaced.</summary>
    public string ReadLenientText() => Encoding.UTF8.GetString(ReadRawString());

    public byte[]? ReadBytes() => reader.NextMessagePackType switch
    {
        MessagePackType.Nil or MessagePackType.Binary => reader.ReadBytes()?.ToArray(),
        MessagePackType.Array => ReadListOfBytes(),
        _ => ReadRawString().ToArray(),
    };

    public ulong ReadUnsigned(ulong max) => (ulong)ReadInteger(0, max);

    public byte ReadByte() => (byte)ReadUnsigned(byte.MaxValue);

    public ushort ReadUInt16() => (ushort)ReadUnsigned(ushort.MaxValue);

    public uint ReadUInt32() => (uint)ReadUnsigned(uint.MaxValue);

    public ulong ReadUInt64() => ReadUnsigned(ulong.MaxValue);

    public long ReadInt64() => (long)ReadInteger(long.MinValue, long.MaxValue);

    public bool ReadBool() => reader.NextCode is 0 or 1 ? ReadByte() == 1 : HasValue(MessagePackType.Boolean) && reader.ReadBoolean();

    public double ReadNumber() =>
        reader.NextMessagePackType == MessagePackType.Float ? reader.ReadDouble() : (double)ReadInteger(long.MinValue, ulong.MaxValue);

    public bool TryReadNil() => reader.TryReadNil();

    public void Skip() => reader.ReadRaw(Measure(Rest));

    private static int Measure(ReadOnlyMemory<byte> value) =>
        MessagePackExtent.TryMeasure(value, out var length)
            ? length
            : throw new MalformedMessageException("the message ends within a value");

    private static string Decode(ReadOnlySpan<byte> raw) =>
        Utf8.IsValid(raw) ? Encoding.UTF8.GetString(raw) : throw new MalformedMessageException("a string is not UTF-8");

    /// <summary>Returns true if a value of the expected type follows. Skips nil and returns false. Refuses all other types.</summary>
    private bool HasValue(MessagePackType expected) =>
        reader.NextMessagePackType == expected || reader.IsNil
            ? !reader.TryReadNil()
            : throw new MalformedMessageException($"a value has the type {reader.NextMessagePackType} instead of {expected}");

    private Int128 ReadInteger(long min, ulong max)
    {
        if (!HasValue(MessagePackType.Integer))
        {
            return 0;
        }

        Int128 value = reader.NextCode == MessagePackCode.UInt64 ? reader.ReadUInt64() : reader.ReadInt64();
        return value >= min && value <= max ? value : throw new MalformedMessageException($"the number {value} is out of range");
    }

    private byte[] ReadListOfBytes()
    {
        var list = new byte[reader.ReadArrayHeader()];
        for (var i = 0; i < list.Length; i++)
        {
            list[i] = ReadByte();
        }

        return list;
    }

    // The input is one block of memory, so the first span is the whole string.
    private ReadOnlySpan<byte> ReadRawString() => HasValue(MessagePackType.String) ? reader.ReadStringSequence()!.Value.FirstSpan : [];
}
