using System.Buffers.Binary;

namespace Keva.Serf.Wire;

/// <summary>
/// Packs several messages into one datagram. The format is the number of messages, then the length of each message in 16 bits, then the
/// messages themselves.
/// </summary>
internal static class CompoundMessage
{
    /// <summary>
    /// The maximum number of parts in one message. The list of lengths takes two bytes per part, and memberlist 0.2.2 computes the size of
    /// that list in an 8-bit integer. With more parts, that integer overflows and memberlist misreads the message.
    /// </summary>
    public const int MaxParts = 127;

    /// <summary>One byte for the message type and one for the number of parts.</summary>
    public const int HeaderLength = 2;

    /// <summary>The bytes that each part needs in the list of lengths.</summary>
    public const int PartOverhead = 2;

    public static byte[] Encode(IReadOnlyList<byte[]> parts)
    {
        var compound = new byte[HeaderLength + parts.Sum(part => PartOverhead + part.Length)];
        compound[0] = (byte)MessageType.Compound;
        compound[1] = (byte)parts.Count;
        var lengths = compound.AsSpan(HeaderLength);
        var bodies = lengths[(PartOverhead * parts.Count)..];
        foreach (var part in parts)
        {
            BinaryPrimitives.WriteUInt16BigEndian(lengths, checked((ushort)part.Length));
            lengths = lengths[PartOverhead..];
            part.CopyTo(bodies);
            bodies = bodies[part.Length..];
        }

        return compound;
    }

    /// <summary>Returns where each part begins and ends. If the message is truncated, incomplete parts are left out.</summary>
    public static List<Range> Parts(ReadOnlySpan<byte> compound)
    {
        if (compound.Length < HeaderLength || compound.Length < HeaderLength + PartOverhead * compound[1])
        {
            throw new MalformedMessageException("the compound message ends before the lengths of its parts");
        }

        var parts = new List<Range>(compound[1]);
        var start = HeaderLength + PartOverhead * compound[1];
        for (var i = 0; i < compound[1]; i++)
        {
            var end = start + BinaryPrimitives.ReadUInt16BigEndian(compound[(HeaderLength + PartOverhead * i)..]);
            if (end > compound.Length)
            {
                break;
            }

            parts.Add(start..end);
            start = end;
        }

        return parts;
    }
}
