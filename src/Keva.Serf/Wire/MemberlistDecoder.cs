namespace Keva.Serf.Wire;

/// <summary>
/// Reads the messages of memberlist. The fields of a message may come in any order. Unknown fields are skipped, and missing fields count as
/// zero. The only exception that the decoder throws is <see cref="MalformedMessageException"/>.
/// </summary>
internal static class MemberlistDecoder
{
    /// <summary>
    /// Reads one message of a datagram, beginning with its type. The outer layers, such as encryption and compression, must already have
    /// been removed.
    /// </summary>
    public static MemberlistMessage Decode(ReadOnlyMemory<byte> message)
    {
        if (message.IsEmpty)
        {
            throw new MalformedMessageException("the message is empty");
        }

        var type = (MessageType)message.Span[0];
        if (type == MessageType.User)
        {
            return new UserMessage(message[1..].ToArray());
        }

        var reader = new WireReader(message[1..]);
        return type switch
        {
            MessageType.Ping => ReadPing(ref reader),
            MessageType.IndirectPing => ReadIndirectPing(ref reader),
            MessageType.AckResponse => ReadAck(ref reader),
            MessageType.NackResponse => ReadNack(ref reader),
            MessageType.Error => ReadError(ref reader),
            MessageType.Suspect => ReadSuspect(ref reader),
            MessageType.Dead => ReadDead(ref reader),
            MessageType.Alive => ReadAlive(ref reader),
            _ => throw new MalformedMessageException($"no message of type {(byte)type} is expected here"),
        };
    }

    public static (byte Algorithm, byte[] Buffer) ReadCompressed(ref WireReader reader)
    {
        byte algorithm = 0;
        byte[]? buffer = null;
        for (var fields = reader.ReadMap(); fields > 0; fields--)
        {
            switch (reader.ReadKey())
            {
                case "Algo": algorithm = reader.ReadByte(); break;
                case "Buf": buffer = reader.ReadBytes(); break;
                default: reader.Skip(); break;
            }
        }

        return (algorithm, buffer ?? []);
    }

    public static (bool Join, long Nodes, long UserStateLength) ReadPushPullHeader(ref WireReader reader)
    {
        var join = false;
        long nodes = 0, userState = 0;
        for (var fields = reader.ReadMap(); fields > 0; fields--)
        {
            switch (reader.ReadKey())
            {
                case "Join": join = reader.ReadBool(); break;
                case "Nodes": nodes = reader.ReadInt64(); break;
                case "UserStateLen": userState = reader.ReadInt64(); break;
                default: reader.Skip(); break;
            }
        }

        return (join, nodes, userState);
    }

    public static long ReadUserHeader(ref WireReader reader)
    {
        long length = 0;
        for (var fields = reader.ReadMap(); fields > 0; fields--)
        {
            switch (reader.ReadKey())
            {
                case "UserMsgLen": length = reader.ReadInt64(); break;
                default: reader.Skip(); break;
            }
        }

        return length;
    }

    public static PushPullNode ReadPushPullNode(ref WireReader reader)
    {
        var name = "";
        byte[]? address = null, meta = null, version = null;
        ushort port = 0;
        uint incarnation = 0;
        ulong state = 0;
        for (var fields = reader.ReadMap(); fields > 0; fields--)
        {
            switch (reader.ReadKey())
            {
                case "Name": name = reader.ReadText(); break;
                case "Addr": address = reader.ReadBytes(); break;
                case "Port": port = reader.ReadUInt16(); break;
                case "Meta": meta = reader.ReadBytes(); break;
                case "Incarnation": incarnation = reader.ReadUInt32(); break;
                case "State": state = reader.ReadUnsigned((ulong)NodeState.Left); break;
                case "Vsn": version = reader.ReadBytes(); break;
                default: reader.Skip(); break;
            }
        }

        return new PushPullNode(name, address, port, meta, incarnation, (NodeState)state, version);
    }

    private static Ping ReadPing(ref WireReader reader)
    {
        uint sequenceNumber = 0;
        string node = "", sourceNode = "";
        byte[]? sourceAddress = null;
        ushort sourcePort = 0;
        for (var fields = reader.ReadMap(); fields > 0; fields--)
        {
            switch (reader.ReadKey())
            {
                case "SeqNo": sequenceNumber = reader.ReadUInt32(); break;
                case "Node": node = reader.ReadText(); break;
                case "SourceAddr": sourceAddress = reader.ReadBytes(); break;
                case "SourcePort": sourcePort = reader.ReadUInt16(); break;
                case "SourceNode": sourceNode = reader.ReadText(); break;
                default: reader.Skip(); break;
            }
        }

        return new Ping(sequenceNumber, node, sourceAddress, sourcePort, sourceNode);
    }

    private static IndirectPing ReadIndirectPing(ref WireReader reader)
    {
        uint sequenceNumber = 0;
        string node = "", sourceNode = "";
        byte[]? target = null, sourceAddress = null;
        ushort port = 0, sourcePort = 0;
        var wantsNack = false;
        for (var fields = reader.ReadMap(); fields > 0; fields--)
        {
            switch (reader.ReadKey())
            {
                case "SeqNo": sequenceNumber = reader.ReadUInt32(); break;
                case "Target": target = reader.ReadBytes(); break;
                case "Port": port = reader.ReadUInt16(); break;
                case "Node": node = reader.ReadText(); break;
                case "Nack": wantsNack = reader.ReadBool(); break;
                case "SourceAddr": sourceAddress = reader.ReadBytes(); break;
                case "SourcePort": sourcePort = reader.ReadUInt16(); break;
                case "SourceNode": sourceNode = reader.ReadText(); break;
                default: reader.Skip(); break;
            }
        }

        return new IndirectPing(sequenceNumber, target, port, node, wantsNack, sourceAddress, sourcePort, sourceNode);
    }

    private static AckResponse ReadAck(ref WireReader reader)
    {
        uint sequenceNumber = 0;
        byte[]? payload = null;
        for (var fields = reader.ReadMap(); fields > 0; fields--)
        {
            switch (reader.ReadKey())
            {
                case "SeqNo": sequenceNumber = reader.ReadUInt32(); break;
                case "Payload": payload = reader.ReadBytes(); break;
                default: reader.Skip(); break;
            }
        }

        return new AckResponse(sequenceNumber, payload);
    }

    private static NackResponse ReadNack(ref WireReader reader)
    {
        uint sequenceNumber = 0;
        for (var fields = reader.ReadMap(); fields > 0; fields--)
        {
            switch (reader.ReadKey())
            {
                case "SeqNo": sequenceNumber = reader.ReadUInt32(); break;
                default: reader.Skip(); break;
            }
        }

        return new NackResponse(sequenceNumber);
    }

    private static ErrorMessage ReadError(ref WireReader reader)
    {
        var error = "";
        for (var fields = reader.ReadMap(); fields > 0; fields--)
        {
            switch (reader.ReadKey())
            {
                case "Error": error = reader.ReadLenientText(); break;
                default: reader.Skip(); break;
            }
        }

        return new ErrorMessage(error);
    }

    private static Suspect ReadSuspect(ref WireReader reader)
    {
        var (incarnation, node, from) = ReadAccusation(ref reader);
        return new Suspect(incarnation, node, from);
    }

    private static Dead ReadDead(ref WireReader reader)
    {
        var (incarnation, node, from) = ReadAccusation(ref reader);
        return new Dead(incarnation, node, from);
    }

    private static (uint Incarnation, string Node, string From) ReadAccusation(ref WireReader reader)
    {
        uint incarnation = 0;
        string node = "", from = "";
        for (var fields = reader.ReadMap(); fields > 0; fields--)
        {
            switch (reader.ReadKey())
            {
                case "Incarnation": incarnation = reader.ReadUInt32(); break;
                case "Node": node = reader.ReadText(); break;
                case "From": from = reader.ReadText(); break;
                default: reader.Skip(); break;
            }
        }

        return (incarnation, node, from);
    }

    private static Alive ReadAlive(ref WireReader reader)
    {
        uint incarnation = 0;
        var node = "";
        byte[]? address = null, meta = null, version = null;
        ushort port = 0;
        for (var fields = reader.ReadMap(); fields > 0; fields--)
        {
            switch (reader.ReadKey())
            {
                case "Incarnation": incarnation = reader.ReadUInt32(); break;
                case "Node": node = reader.ReadText(); break;
                case "Addr": address = reader.ReadBytes(); break;
                case "Port": port = reader.ReadUInt16(); break;
                case "Meta": meta = reader.ReadBytes(); break;
                case "Vsn": version = reader.ReadBytes(); break;
                default: reader.Skip(); break;
            }
        }

        return new Alive(incarnation, node, address, port, meta, version);
    }
}
