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
