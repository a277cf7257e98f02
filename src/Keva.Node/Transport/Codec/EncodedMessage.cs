using Google.Protobuf;

namespace Keva.Node.Transport.Codec;

/// <summary>
/// A message between nodes in its protobuf form. The large data in the field <c>tail</c> is not copied until the message is written.
/// </summary>
/// <param name="Type">The type of the message.</param>
/// <param name="Head">The message without its field <c>tail</c>.</param>
/// <param name="Tail">The content of the field <c>tail</c>. If this is empty, the field is left out.</param>
internal readonly record struct EncodedMessage(PeerMessageType Type, IMessage Head, ReadOnlyMemory<byte> Tail)
{
    /// <summary>The size of the message in bytes.</summary>
    public long Length => Head.CalculateSize() + (long)TailField.PrefixLength(Tail.Length) + Tail.Length;

    /// <summary>Writes the whole message, which takes <see cref="Length"/> bytes.</summary>
    public void WriteTo(Span<byte> destination)
    {
        var headLength = destination.Length - TailField.PrefixLength(Tail.Length) - Tail.Length;
        Head.WriteTo(destination[..headLength]);
        TailField.WritePrefix(destination[headLength..], Tail.Length);
        Tail.Span.CopyTo(destination[^Tail.Length..]);
    }
}
