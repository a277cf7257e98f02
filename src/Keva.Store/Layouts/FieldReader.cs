using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;

namespace Keva.Store.Layouts;

/// <summary>Reads what a <see cref="FieldWriter"/> wrote. After the first malformed field, all fields are empty. It never throws.</summary>
internal sealed class FieldReader(ReadOnlyMemory<byte> input)
{
    // Adding two such numbers cannot overflow.
    private const long MaxNumber = long.MaxValue / 4;

    private ReadOnlyMemory<byte> rest = input;
    private bool isBroken;

    /// <summary>Whether all fields were valid, and no byte is left.</summary>
    public bool IsComplete => !isBroken && rest.IsEmpty;

    public bool Require(bool condition) => !(isBroken |= !condition);

    public long Number(long max = MaxNumber)
    {
        if (!Require(BinaryPrimitives.TryReadInt64LittleEndian(rest.Span, out var number) && number >= 0 && number <= max))
        {
            return 0;
        }

        rest = rest[sizeof(long)..];
        return number;
    }

    public int Count(int max = int.MaxValue) => (int)Number(max);

    /// <summary>The result points into the input.</summary>
    public ReadOnlyMemory<byte> Bytes(int max = int.MaxValue)
    {
        var length = Count(max);
        var bytes = Require(length <= rest.Length) ? rest[..length] : default;
        rest = rest[bytes.Length..];
        return bytes;
    }

    public string Text(int maxBytes) =>
        Bytes(maxBytes) is var bytes && Require(Utf8.IsValid(bytes.Span)) ? Encoding.UTF8.GetString(bytes.Span) : "";

    /// <summary>An interval of users' keys that is not empty.</summary>
    public KeyInterval Interval()
    {
        var keys = new KeyInterval(Bytes(), Bytes()).Copy();
        return Require(!keys.IsEmpty && keys.HasOnlyUserKeys) ? keys : KeyInterval.UserKeys;
    }

    public List<T> List<T>(int max, Func<T> read)
    {
        var items = new List<T>();
        for (var count = Count(max); items.Count < count && !isBroken;)
        {
            items.Add(read());
        }

        return items;
    }
}
