using Keva.Node.Configuration.Layers;

namespace Keva.Node.Transport;

/// <summary><c>transport</c>: the connections between nodes.</summary>
internal sealed record TransportSettings
{
    /// <summary>The longest time for opening a connection. 10 ms to 1 min.</summary>
    public required TimeSpan ConnectTimeout { get; init; }

    /// <summary>If a peer has not sent its handshake in this time, the node closes the connection. 10 ms to 1 min.</summary>
    public required TimeSpan HandshakeTimeout { get; init; }

    /// <summary>
    /// If a peer's machine is silent for this long and does not answer the operating system's probes either, the node closes the
    /// connection. 1 s to 10 min, in whole seconds.
    /// </summary>
    public required TimeSpan DeadPeerTimeout { get; init; }

    /// <summary>Pause before the first attempt to reconnect. Doubles with each failure, with jitter. 1 ms to 1 min.</summary>
    public required TimeSpan ReconnectBackoffMin { get; init; }

    /// <summary>The longest pause between attempts to reconnect. 1 ms to 10 min, at least <see cref="ReconnectBackoffMin"/>.</summary>
    public required TimeSpan ReconnectBackoffMax { get; init; }

    /// <summary>The largest frame. If a peer sends a larger one, the node closes the connection. 128 KiB to 256 MiB.</summary>
    public required int MaxFrameBytes { get; init; }

    /// <summary>
    /// The maximum number of bytes that may wait to be sent on one connection. Messages that would exceed this limit are dropped. 128 KiB
    /// to 1 GiB, and at least 64 KiB more than <see cref="MaxFrameBytes"/>.
    /// </summary>
    public required long SendBufferBytes { get; init; }

    /// <summary>Whether this node uses other members as relays, and serves as theirs.</summary>
    public bool Relay { get; init; } = true;

    internal static TransportSettings Bind(SettingsSection section) => new()
    {
        ConnectTimeout = section.Duration("connect-timeout", "10ms", "1m"),
        HandshakeTimeout = section.Duration("handshake-timeout", "10ms", "1m"),
        DeadPeerTimeout = section.Duration("dead-peer-timeout", "1s", "10m"),
        ReconnectBackoffMin = section.Duration("reconnect-backoff-min", "1ms", "1m"),
        ReconnectBackoffMax = section.Duration("reconnect-backoff-max", "1ms", "10m"),
        MaxFrameBytes = (int)section.ByteSize("max-frame-bytes", "128KiB", "256MiB"),
        SendBufferBytes = section.ByteSize("send-buffer-bytes", "128KiB", "1GiB"),
        Relay = section.Switch("relay"),
    };
}
