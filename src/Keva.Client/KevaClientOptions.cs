using Microsoft.Extensions.Logging;

namespace Keva.Client;

/// <summary>Says where the nodes are, and how to connect to them.</summary>
public sealed class KevaClientOptions
{
    /// <summary>The environment variable with the addresses of the nodes. It is used if <see cref="Addresses"/> is not set.</summary>
    public const string AddressVariable = "KEVA_ADDRESS";

    /// <summary>The environment variable with the token.</summary>
    public const string TokenVariable = "KEVA_TOKEN";

    /// <summary>The environment variable with the path to a file that contains the token.</summary>
    public const string TokenFileVariable = "KEVA_TOKEN_FILE";

    /// <summary>The environment variable with the path to the file of certificate authorities.</summary>
    public const string AuthorityVariable = "KEVA_CA";

    /// <summary>The address of a node on this machine. It is used if neither the options nor the environment contain an address.</summary>
    public const string DefaultAddress = "http://127.0.0.1:3800";

    private const int DefaultMaxRequestsInFlight = 64;

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The URLs of nodes, separated by commas: <c>http://a:3800,http://b:3800</c>. The client uses the first node until that node stops
    /// answering, and then moves on to the next node. After the last of these nodes, the client tries the other members of the cluster, at
    /// the addresses that those members advertise to clients. If this is null, the client uses <c>KEVA_ADDRESS</c>. If that variable is not
    /// set either, the client uses a node on this machine.
    /// </summary>
    public string? Addresses { get; set; }

    /// <summary>
    /// Whether the client may also use the addresses that the members advertise, if <see cref="Addresses"/> fail and to reach leaders. The
    /// default is true: the client then keeps asking for the members, also while it is idle. Turn it off if all requests must pass a proxy.
    /// </summary>
    public bool DiscoverMembers { get; set; } = true;

    /// <summary>The token, if the cluster requires one. Null or empty means <c>KEVA_TOKEN</c>, except in a keyed client.</summary>
    public string? Token { get; set; }

    /// <summary>
    /// A file with the token, which is used if <see cref="Token"/> is not set. If the file changes, the client uses the new token within a
    /// second. If neither option is set, nor <c>KEVA_TOKEN</c>, the client uses <c>KEVA_TOKEN_FILE</c>, except in a keyed client.
    /// </summary>
    public string? TokenFile { get; set; }

    /// <summary>
    /// A PEM file with the certificate authorities that issue the nodes' certificates. Null means the file in <c>KEVA_CA</c>, or else the
    /// authorities that this machine trusts. If the file changes, new connections use its new content.
    /// </summary>
    public string? AuthorityFile { get; set; }

    /// <summary>
    /// How long the client keeps trying before a request fails. The limit covers all attempts on all nodes. Time spent waiting for a lock
    /// or for changes does not count against the limit.
    /// </summary>
    public TimeSpan Timeout { get; set; } = DefaultTimeout;

    /// <summary>
    /// How many requests for keys a burst of calls may have in flight. Further calls wait in the client, within their
    /// <see cref="Timeout"/>. Calls of another kind, or in another top folder, have a reserve of half as many places. The default is 64.
    /// </summary>
    public int MaxRequestsInFlight { get; set; } = DefaultMaxRequestsInFlight;

    /// <summary>
    /// Creates the logger of the client. The client logs when the node that it is using stops answering, when it finds a node that answers,
    /// and when it loses a session or a lock. Null means no log. With dependency injection, the default is the application's logger
    /// factory.
    /// </summary>
    public ILoggerFactory? LoggerFactory { get; set; }

    /// <summary>
    /// If this is set, the client sends its requests through this handler and not through its own connections. A test can use the handler
    /// to simulate nodes. The client does not dispose of the handler.
    /// </summary>
    public HttpMessageHandler? Handler { get; set; }

    /// <summary>
    /// The name from <c>AddKeyedKevaClient</c>; null for any other client. <c>KEVA_ADDRESS</c> and <c>KEVA_TOKEN</c> describe one cluster,
    /// and a client with a name may belong to another. So that client uses neither variable.
    /// </summary>
    internal string? Name { get; set; }

    internal ClientRuntime Runtime { get; set; } = ClientRuntime.System;

    internal void Reset()
    {
        (Addresses, Token, TokenFile, AuthorityFile) = (null, null, null, null);
        (Timeout, LoggerFactory, Handler, DiscoverMembers) = (DefaultTimeout, null, null, true);
        MaxRequestsInFlight = DefaultMaxRequestsInFlight;
    }
}
