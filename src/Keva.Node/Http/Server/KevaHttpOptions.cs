using Keva.Node.Gateway;
using Keva.Node.Security;

namespace Keva.Node.Http.Server;

/// <summary>The address of a <see cref="KevaHttpServer"/>, and its limits.</summary>
internal sealed record KevaHttpOptions
{
    internal const string AnyHost = "*";

    /// <summary>
    /// Where to listen: an IP address, <c>localhost</c> (127.0.0.1 and ::1), <c>*</c> (all addresses of the machine), or a host name, which
    /// stands for all of its addresses.
    /// </summary>
    public required string Host { get; init; }

    /// <summary>
    /// The TCP port, 1 to 65535. If <see cref="Host"/> is an IP address, 0 is also allowed: the system then chooses a free port.
    /// </summary>
    public required int Port { get; init; }

    /// <summary>Whether another node of this machine listens on loopback. That node may start later, and need the same port.</summary>
    internal bool HasNeighbourOnLoopback { get; init; }

    /// <summary>The longest key in bytes, after percent-decoding.</summary>
    public int MaxKeyBytes { get; init; } = 4 * 1024;

    /// <summary>The longest value in bytes.</summary>
    public int MaxValueBytes { get; init; } = 1024 * 1024;

    /// <summary>The section <c>http</c> of the node's settings.</summary>
    public required HttpSettings Settings { get; init; }

    /// <summary>
    /// If a body has not arrived after this time, the node refuses it with <see cref="KevaError.RequestTimeout"/>. Otherwise slow clients
    /// could use up <see cref="HttpSettings.MaxQueuedBytes"/>. Must be more than a second.
    /// </summary>
    internal TimeSpan BodyTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The longest JSON body in bytes. It has room for the longest key and value with every byte escaped as <c>\u00XX</c>.
    /// </summary>
    internal int MaxJsonBytes =>
        (int)Math.Min(Math.Min(6L * ((long)MaxKeyBytes + MaxValueBytes) + 1024, Settings.MaxQueuedBytes), Array.MaxLength);

    /// <summary>
    /// The longest request line in bytes. It has room for the longest key with every byte percent-encoded, plus a margin. So a key that is
    /// slightly too long still reaches Keva, which refuses it with <see cref="KevaError.KeyTooLarge"/>. With a lower limit, Kestrel would
    /// refuse the whole line.
    /// </summary>
    internal int MaxRequestLineBytes => (int)Math.Min(3L * MaxKeyBytes + 8 * 1024, int.MaxValue);

    /// <summary>The limit on the answers that clients have not read yet; null for <see cref="HttpSettings.MaxQueuedBytes"/>.</summary>
    internal long? UnreadAnswerBytes { get; init; }

    /// <summary>The memory that the node can spare for the unread requests of each connection.</summary>
    internal long ConnectionInputBytes { get; init; }

    /// <summary>Whether watches can report previous values.</summary>
    internal bool KeepsPreviousValues { get; init; }

    /// <summary>The certificate for HTTPS; null for HTTP without TLS.</summary>
    internal CertificateStore? Certificates { get; init; }

    /// <exception cref="ArgumentException">A setting is out of range. The message names it.</exception>
    internal void Validate()
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(Host);
        Require(Port is >= 0 and <= 65535, $"Port must be from 0 to 65535, not {Port}.");
        Require(MaxKeyBytes > 0, "MaxKeyBytes must be positive.");
        Require(MaxValueBytes > 0 && MaxValueBytes <= Array.MaxLength, $"MaxValueBytes must be from 1 to {Array.MaxLength}.");
        Require(
            Settings.MaxQueuedBytes >= MaxValueBytes, "MaxQueuedBytes must be at least MaxValueBytes, or the longest value never fits.");
    }

    private static void Require(bool condition, string message)
    {
        if (!condition)
        {
            throw new ArgumentException(message);
        }
    }
}
