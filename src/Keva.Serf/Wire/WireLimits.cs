namespace Keva.Serf.Wire;

/// <summary>
/// Limits for what a node accepts from the network. Every length in a message is checked against these limits before the length is used.
/// </summary>
internal static class WireLimits
{
    /// <summary>The longest datagram. Serf agents have a receive buffer of this size.</summary>
    public const int DatagramBytes = 65_536;

    /// <summary>The limit for the total size of the messages in one datagram, measured after decompression.</summary>
    public const int UnpackedDatagramBytes = 4 * DatagramBytes;

    /// <summary>
    /// One datagram may contain at most this many compressed messages, and at most this many malformed messages. Serf agents send at most
    /// one compressed message. Compressed and malformed messages both take far longer to process than their size suggests. Further
    /// compressed messages count as malformed, and once a datagram reaches the limit for malformed messages, the rest of the datagram is
    /// ignored.
    /// </summary>
    public const int CostlyMessages = 16;

    /// <summary>
    /// How deeply compressed and compound messages may be nested. Serf agents write no more than three layers: a compressed message inside
    /// a compound message inside a compressed message.
    /// </summary>
    public const int WrapperDepth = 4;

    /// <summary>The longest message on a stream. In memberlist 0.2.2, this limit applies to encrypted messages.</summary>
    public const int StreamBytes = 20 << 20;

    /// <summary>
    /// The size limit for a header, or for one node's entry, in a message on a stream. The limit leaves room for the node's name, 512 bytes
    /// of metadata, and fields that later protocol versions may add.
    /// </summary>
    public const int StreamObjectBytes = 4_096;

    public const int PushPullNodes = 65_536;

    /// <summary>The longest metadata of a node, as in memberlist.</summary>
    public const int MetaBytes = 512;

    /// <summary>The longest name of a node. This limit ensures that an alive message always fits into a datagram.</summary>
    public const int NameBytes = 256;
}
