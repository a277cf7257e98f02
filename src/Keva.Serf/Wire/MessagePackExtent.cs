using MessagePack;

namespace Keva.Serf.Wire;

/// <summary>
/// Measures the length of a MessagePack object in bytes. A message on a stream has no length in front, so its reader must find the end of
/// an object before decoding it.
/// </summary>
internal static class MessagePackExtent
{
    /// <summary>Returns false if the object is longer than the available bytes.</summary>
    /// <param name="bytes">The bytes from the beginning of the object.</param>
    /// <param name="length">The length of the object.</param>
    /// <param name="maxObjects">
    /// The limit for the number of objects: this one and all objects in it. Each call walks through all these objects. So a caller that
    /// measures the same object again whenever more bytes arrive should set a limit.
    /// </param>
    /// <exception cref="MalformedMessageException">
    /// An object begins with a byte that the protocol does not use, or there are too many objects.
    /// </exception>
    public static bool TryMeasure(ReadOnlyMemory<byte> bytes, out int length, int maxObjects = int.MaxValue)
    {
        length = 0;
        var reader = new MessagePackReader(bytes);
        try
        {
            // Count the objects that are still to come, instead of using recursion. So deeply nested objects cannot exhaust the stack.
            for (long pending = 1; pending > 0; pending--)
            {
                if (reader.End || Advance(ref reader) is not { } children)
                {
                    return false;
                }

                pending += children;
                if (--maxObjects < 0)
                {
                    throw new MalformedMessageException("the object contains too many other objects");
                }
            }
        }
        catch (Exception e) when (e is EndOfStreamException or ArgumentOutOfRangeException or OverflowException)
        {
            // The library throws the last two exceptions for lengths of 2 GiB and more.
            return false;
        }

        length = (int)reader.Consumed;
        return true;
    }

    /// <summary>Skips a simple value or a header. Returns the number of its children, or null if the header is incomplete.</summary>
    private static long? Advance(ref MessagePackReader reader)
    {
        switch (reader.NextMessagePackType)
        {
            case MessagePackType.Array:
                return reader.TryReadArrayHeader(out var elements) ? (uint)elements : null;
            case MessagePackType.Map:
                return reader.TryReadMapHeader(out var pairs) ? 2L * (uint)pairs : null;
            case MessagePackType.Extension or MessagePackType.Unknown:
                throw new MalformedMessageException($"no value of the protocol begins with 0x{reader.NextCode:x2}");
            default:
                reader.Skip();
                return 0;
        }
    }
}
