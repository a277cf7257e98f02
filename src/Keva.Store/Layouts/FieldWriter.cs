using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Keva.Store.Layouts;

/// <summary>Writes numbers as int64, little endian, and bytes and lists with their length in front.</summary>
internal sealed class FieldWriter
{
    private readonly ArrayBufferWriter<byte> buffer = new();

    public FieldWriter Number(long number)
    {
        BinaryPrimitives.WriteInt64LittleEndian(buffer.GetSpan(sizeof(long)), number);
        buffer.Advance(sizeof(long));
        return this;
    }

    public FieldWriter Bytes(ReadOnlySpan<byte> bytes)
    {
        Number(bytes.Length);
        buffer.Write(bytes);
        return this;
    }

    public FieldWriter Text(string text) => Bytes(Encoding.UTF8.GetBytes(text));

    public FieldWriter Interval(KeyInterval keys) => Bytes(keys.Start.Span).Bytes(keys.End.Span);

    public FieldWriter List<T>(IReadOnlyCollection<T> items, Func<T, FieldWriter> write)
    {
        Number(items.Count);
        foreach (var item in items)
        {
            write(item);
        }

        return this;
    }

    public byte[] ToArray() => buffer.WrittenSpan.ToArray();
}
