using Keva.Node.Transport.Codec;
using Keva.Raft;

namespace Keva.Node.Transport.Associations;

/// <summary>
/// Messages for another node that pass through Akka.Remote as one. Messages of any group can join until Akka serializes the bundle. So
/// bundles grow with the load, and a lone message never waits.
/// </summary>
/// <param name="from">This node.</param>
/// <param name="written">Called with the length of the messages when Akka has serialized them.</param>
internal sealed class OutgoingBundle(NodeId from, Action<long> written)
{
    /// <summary>Longer bundles would save next to nothing. Every node accepts frames of this size.</summary>
    public const int MaxBytes = 32 * 1024;

    private readonly List<(GroupId Group, EncodedMessage Message, int Length)> parts = new(1);
    private int bytes;
    private bool isClosed;

    public NodeId From => from;

    /// <summary>If set, the bundle must have one message, and becomes an <see cref="AttachedMessage"/> on this lane.</summary>
    public SocketAssociation? AttachTo { get; init; }

    /// <summary>Returns false if the bundle is closed or full. The first message always fits.</summary>
    public bool TryAdd(GroupId group, EncodedMessage message, int length)
    {
        lock (parts)
        {
            isClosed |= parts.Count > 0 && bytes + length + (parts.Count * PeerMessageSerializer.PartPrefixBytes) > MaxBytes;
            if (!isClosed)
            {
                parts.Add((group, message, length));
                bytes += length;
            }

            return !isClosed;
        }
    }

    /// <summary>Takes no further message, and returns those that the bundle has.</summary>
    public IReadOnlyList<(GroupId Group, EncodedMessage Message, int Length)> Close()
    {
        lock (parts)
        {
            isClosed = true;
            return parts;
        }
    }

    public void OnWritten() => written(bytes);
}
