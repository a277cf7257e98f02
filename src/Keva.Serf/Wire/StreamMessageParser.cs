namespace Keva.Serf.Wire;

/// <summary>
/// Reads one unencrypted message while its bytes are still arriving. The parser never returns to a part that it has already read. So a
/// message that arrives in small chunks costs no more than one that arrives at once.
/// </summary>
internal sealed class StreamMessageParser
{
    private readonly List<PushPullNode> nodes = [];
    private int position = 1;
    private PushPullProgress? pushPull;
    private int? userLength;

    /// <summary>
    /// Returns the message, or null if it is not complete. <paramref name="available"/> contains all bytes so far,
    /// beginning with the type.
    /// </summary>
    public MemberlistMessage? Advance(ReadOnlyMemory<byte> available)
    {
        if (available.IsEmpty)
        {
            return null;
        }

        switch ((MessageType)available.Span[0])
        {
            case MessageType.PushPull:
                return AdvancePushPull(available);
            case MessageType.User:
                return AdvanceUser(available);
            case MessageType.Ping or MessageType.AckResponse or MessageType.Error:
                return TryMeasure(available, out var length) ? MemberlistDecoder.Decode(available[..(1 + length)]) : null;
            default:
                throw new MalformedMessageException($"a message of type {available.Span[0]} is not expected on a stream");
        }
    }

    private PushPull? AdvancePushPull(ReadOnlyMemory<byte> available)
    {
        if (pushPull is null)
        {
            if (!TryMeasure(available, out var length))
            {
                return null;
            }

            var reader = new WireReader(available.Slice(position, length));
            pushPull = PushPullProgress.Checked(MemberlistDecoder.ReadPushPullHeader(ref reader));
            position += length;
        }

        for (; pushPull.NodesRead < pushPull.Nodes; pushPull.NodesRead++)
        {
            if (!TryMeasure(available, out var length))
            {
                return null;
            }

            ReadNode(available.Slice(position, length));
            position += length;
        }

        return available.Length - position < pushPull.UserStateLength
            ? null
            : new PushPull(pushPull.Join, nodes, available.Slice(position, pushPull.UserStateLength).ToArray());
    }

    /// <summary>
    /// Skips a node's entry if it cannot be read. One malformed node name must not prevent the exchange of all other nodes' states.
    /// </summary>
    private void ReadNode(ReadOnlyMemory<byte> entry)
    {
        try
        {
            var reader = new WireReader(entry);
            nodes.Add(MemberlistDecoder.ReadPushPullNode(ref reader));
        }
        catch (MalformedMessageException)
        {
            // Continue as if the other side did not know this node.
        }
    }

    private UserMessage? AdvanceUser(ReadOnlyMemory<byte> available)
    {
        if (userLength is null)
        {
            if (!TryMeasure(available, out var headerLength))
            {
                return null;
            }

            var reader = new WireReader(available.Slice(position, headerLength));
            var length = MemberlistDecoder.ReadUserHeader(ref reader);
            userLength = length is >= 0 and <= WireLimits.StreamBytes
                ? (int)length
                : throw new MalformedMessageException($"a user message cannot have {length} bytes");
            position += headerLength;
        }

        return available.Length - position < userLength ? null : new UserMessage(available.Slice(position, userLength.Value).ToArray());
    }

    private bool TryMeasure(ReadOnlyMemory<byte> available, out int length)
    {
        var rest = available[position..];
        var complete = MessagePackExtent.TryMeasure(rest[..Math.Min(rest.Length, WireLimits.StreamObjectBytes)], out length);
        return complete || rest.Length < WireLimits.StreamObjectBytes
            ? complete
            : throw new MalformedMessageException($"a header or an entry takes more than {WireLimits.StreamObjectBytes} bytes");
    }

    private sealed class PushPullProgress(bool join, int nodes, int userStateLength)
    {
        public bool Join { get; } = join;

        public int Nodes { get; } = nodes;

        public int UserStateLength { get; } = userStateLength;

        public int NodesRead { get; set; }

        public static PushPullProgress Checked((bool Join, long Nodes, long UserStateLength) header) =>
            header is { Nodes: >= 0 and <= WireLimits.PushPullNodes, UserStateLength: >= 0 and <= WireLimits.StreamBytes }
                ? new PushPullProgress(header.Join, (int)header.Nodes, (int)header.UserStateLength)
                : throw new MalformedMessageException(
                    $"a push/pull cannot have {header.Nodes} nodes and {header.UserStateLength} bytes of state");
    }
}
