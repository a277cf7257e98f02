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

    /// <summary>Checks that the object is complete. So no length or count in it can exceed the size of the input.</summary>
    public WireReader(ReadOnlyMemory<byte> bytes)
    {
        Measure(bytes);
        Rest = bytes;
    }

    private delegate DecodeResult TryRead<T>(ReadOnlySpan<byte> source, out T value, out int length)
        where T : allows ref struct;

    public ReadOnlyMemory<byte> Rest { get; private set; }

    private readonly byte NextCode => Rest.IsEmpty ? throw new MalformedMessageException("a value is missing") : Rest.Span[0];

    private readonly MessagePackType NextType => MessagePackCode.ToMessagePackType(NextCode);

    /// <summary>Returns the number of key-value pairs that follow.</summary>
    public int ReadMap() => HasValue(MessagePackType.Map) ? Take<int>(MessagePackPrimitives.TryReadMapHeader) : 0;

    /// <summary>Returns the number of elements that follow; null for nil.</summary>
    public int? ReadArray() => HasValue(MessagePackType.Array) ? Take<int>(MessagePackPrimitives.TryReadArrayHeader) : null;

    /// <summary>Returns the name of a field. Returns an empty string if the name is too long to be a known one.</summary>
    public string ReadKey()
    {
        var raw = TryReadNil() ? throw new MalformedMessageException("a field has no name") : ReadRawString();
        return raw.Length > MaxKey ? "" : Decode(raw);
    }

    public string ReadText() => Decode(ReadRawString());

    /// <summary>Reads a string that may contain any bytes. Bytes that are not UTF-8 are replaced.</summary>
    public string ReadLenientText() => Encoding.UTF8.GetString(ReadRawString());

    public byte[]? ReadBytes() => NextType switch
    {
        _ when TryReadNil() => null,
        MessagePackType.Binary => Take<ReadOnlySpan<byte>>(MessagePackPrimitives.TryReadBinary).ToArray(),
        MessagePackType.Array => ReadListOfBytes(),
        _ => ReadRawString().ToArray(),
    };

    public ulong ReadUnsigned(ulong max) => (ulong)ReadInteger(0, max);

    public byte ReadByte() => (byte)ReadUnsigned(byte.MaxValue);

    public ushort ReadUInt16() => (ushort)ReadUnsigned(ushort.MaxValue);

    public uint ReadUInt32() => (uint)ReadUnsigned(uint.MaxValue);

    public ulong ReadUInt64() => ReadUnsigned(ulong.MaxValue);

    public long ReadInt64() => (long)ReadInteger(long.MinValue, long.MaxValue);

    public bool ReadBool() =>
        NextCode is 0 or 1 ? ReadByte() == 1 : HasValue(MessagePackType.Boolean) && Take<bool>(MessagePackPrimitives.TryReadBoolean);

    public double ReadNumber() => NextType == MessagePackType.Float
        ? Take<double>(MessagePackPrimitives.TryReadDouble)
        : (double)ReadInteger(long.MinValue, ulong.MaxValue);

    public bool TryReadNil()
    {
        if (NextCode != MessagePackCode.Nil)
        {
            return false;
        }

        Rest = Rest[1..];
        return true;
    }

    public void Skip() => Rest = Rest[Measure(Rest)..];

    private static int Measure(ReadOnlyMemory<byte> value) =>
        MessagePackExtent.TryMeasure(value, out var length)
            ? length
            : throw new MalformedMessageException("the message ends within a value");

    private static string Decode(ReadOnlySpan<byte> raw) =>
        Utf8.IsValid(raw) ? Encoding.UTF8.GetString(raw) : throw new MalformedMessageException("a string is not UTF-8");

    /// <summary>Returns true if a value of the expected type follows. Skips nil and returns false. Refuses all other types.</summary>
    private bool HasValue(MessagePackType expected) =>
        NextType == expected || NextType == MessagePackType.Nil
            ? !TryReadNil()
            : throw new MalformedMessageException($"a value has the type {NextType} instead of {expected}");

    private Int128 ReadInteger(long min, ulong max)
    {
        if (!HasValue(MessagePackType.Integer))
        {
            return 0;
        }

        Int128 value = NextCode == MessagePackCode.UInt64
            ? Take<ulong>(MessagePackPrimitives.TryReadUInt64)
            : Take<long>(MessagePackPrimitives.TryReadInt64);
        return value >= min && value <= max ? value : throw new MalformedMessageException($"the number {value} is out of range");
    }

    private byte[] ReadListOfBytes()
    {
        var list = new byte[Take<int>(MessagePackPrimitives.TryReadArrayHeader)];
        for (var i = 0; i < list.Length; i++)
        {
            list[i] = ReadByte();
        }

        return list;
    }

    private ReadOnlySpan<byte> ReadRawString() =>
        HasValue(MessagePackType.String) ? Take<ReadOnlySpan<byte>>(MessagePackPrimitives.TryReadStringSpan) : [];

    private T Take<T>(TryRead<T> read)
        where T : allows ref struct
    {
        if (read(Rest.Span, out var value, out var length) != DecodeResult.Success)
        {
            throw new MalformedMessageException("the message ends within a value");
        }

        Rest = Rest[length..];
        return value;
    }
}
