using System.Net;
using Keva.Serf.Wire;

namespace Keva.Serf.Swim;

/// <summary>Sends messages in datagrams, and fills the remaining space with gossip.</summary>
internal sealed class PacketSender(
    SerfOptions options, KeyringHolder keys, NonceSource nonces, Outbox outbox, BroadcastQueue broadcasts, IMemberlistListener listener)
{
    /// <summary>A Serf message is sent as a memberlist user message, which adds one type byte in front.</summary>
    private const int UserTypeLength = 1;

    public bool HasBroadcasts => broadcasts.Count > 0 || listener.HasBroadcasts;

    /// <summary>Sends a message, with gossip in the rest of the datagram.</summary>
    public void Send(IPEndPoint to, MemberlistMessage message)
    {
        var encoded = MemberlistEncoder.Encode(message);
        var parts = TakeBroadcasts(encoded.Length + CompoundMessage.PartOverhead);
        SendParts(to, [encoded, .. parts], checksum: false);
    }

    /// <summary>Sends these messages without gossip.</summary>
    public void SendOnly(IPEndPoint to, bool checksum, params IEnumerable<MemberlistMessage> messages) =>
        SendParts(to, [.. messages.Select(MemberlistEncoder.Encode)], checksum);

    /// <summary>Sends as much gossip as fits into a datagram. Returns false if there is none.</summary>
    public bool TrySendGossip(NodeRecord to)
    {
        var parts = TakeBroadcasts(reserved: 0);
        if (parts.Count == 0)
        {
            return false;
        }

        SendParts(to.EndPoint, parts, to.Version.ProtocolMax >= VersionVector.FirstWithChecksum);
        return true;
    }

    private void SendParts(IPEndPoint to, List<byte[]> parts, bool checksum)
    {
        var message = parts.Count == 1 ? parts[0] : CompoundMessage.Encode(parts);
        outbox.Add(new SendDatagram(to, DatagramCodec.Seal(message, options.Compress, checksum, keys.Sealing, nonces)));
    }

    private List<byte[]> TakeBroadcasts(int reserved)
    {
        var encryption = keys.Current.IsEmpty ? 0 : EncryptedBlock.Overhead;
        var budget = options.DatagramBytes - CompoundMessage.HeaderLength - encryption - reserved;
        // Gossip is piggybacked on another message, such as a ping. Reserve one part of the compound message for that other message.
        var max = CompoundMessage.MaxParts - 1;
        var parts = broadcasts.Take(CompoundMessage.PartOverhead, budget, max);
        budget -= parts.Sum(part => part.Length + CompoundMessage.PartOverhead);
        var messages = listener.TakeBroadcasts(CompoundMessage.PartOverhead + UserTypeLength, budget, max - parts.Count);
        parts.AddRange(messages.Select(content => MemberlistEncoder.Encode(new UserMessage(content))));
        return parts;
    }
}

/// <summary>The present keyring. It changes while the node is running.</summary>
internal sealed class KeyringHolder(SerfOptions options)
{
    public Keyring Current { get; set; } = options.Keyring;

    /// <summary>The keyring that encrypts sent messages.</summary>
    public Keyring Sealing => options.SendsPlain ? Keyring.Empty : Current;
}
