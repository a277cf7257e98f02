namespace Keva.Node.Security.Tls;

/// <summary>
/// The steps by which a cluster changes from plain connections to TLS. Two nodes can talk to each other if they are at the same step or at
/// adjacent steps.
/// </summary>
public enum TlsMode
{
    /// <summary>The node has no certificate. It accepts and opens plain connections.</summary>
    Off,

    /// <summary>The node accepts plain and TLS connections, and opens plain ones.</summary>
    Accept,

    /// <summary>The node accepts plain and TLS connections, and opens TLS ones.</summary>
    Send,

    /// <summary>The node accepts and opens TLS connections only.</summary>
    Required,
}

/// <summary>What a <see cref="TlsMode"/> allows, and its name.</summary>
internal static class TlsModes
{
    public static bool AcceptsPlaintext(this TlsMode mode) => mode != TlsMode.Required;

    public static bool AcceptsTls(this TlsMode mode) => mode != TlsMode.Off;

    public static bool DialsTls(this TlsMode mode) => mode is TlsMode.Send or TlsMode.Required;

    /// <summary>The name of the mode in the answer to <c>GET /v1/cluster</c>.</summary>
    public static string NameOf(this TlsMode mode) => mode switch
    {
        TlsMode.Off => "off",
        TlsMode.Accept => "accept",
        TlsMode.Send => "send",
        TlsMode.Required => "required",
        _ => throw new ArgumentOutOfRangeException(nameof(mode), mode, "a mode without a name"),
    };
}
