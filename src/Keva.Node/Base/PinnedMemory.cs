using System.Runtime.InteropServices;

namespace Keva.Node.Base;

/// <summary>
/// Counts the memory that references keep alive. A reference to a few bytes keeps their whole array alive, and many references to one array
/// cost no more than one. Not thread-safe.
/// </summary>
internal sealed class PinnedMemory
{
    private readonly Dictionary<byte[], int> references = new(ReferenceEqualityComparer.Instance);

    public long Bytes { get; private set; }

    public void Hold(ReadOnlyMemory<byte> memory)
    {
        if (ArrayOf(memory) is { } array && CollectionsMarshal.GetValueRefOrAddDefault(references, array, out _)++ == 0)
        {
            Bytes += array.Length;
        }
    }

    public void Release(ReadOnlyMemory<byte> memory)
    {
        if (ArrayOf(memory) is { } array && --references[array] == 0)
        {
            references.Remove(array);
            Bytes -= array.Length;
        }
    }

    private static byte[]? ArrayOf(ReadOnlyMemory<byte> memory) =>
        !memory.IsEmpty && MemoryMarshal.TryGetArray(memory, out var segment) ? segment.Array : null;
}
