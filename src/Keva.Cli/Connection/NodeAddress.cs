using System.CommandLine;
using System.Diagnostics.CodeAnalysis;
using Keva.Cli.Security;
using Keva.Client;
using Keva.Client.Requests;
using Keva.Node.Base.Network;

namespace Keva.Cli.Connection;

/// <summary>Holds a node's URL together with the source of that URL. If no node answers, the error message names the source.</summary>
/// <param name="Url">The URL at which clients reach the node.</param>
/// <param name="Source">Where the URL comes from: a command-line option, an environment variable or the default.</param>
internal sealed record NodeAddress(Uri Url, string Source)
{
    public const string Default = "http://127.0.0.1:3800";
    private const string HttpsDefault = "https://127.0.0.1:3800";
    public const string Variable = "KEVA_ADDRESS";
    private const string OptionName = "--address";
    private const string Member = "member";

    /// <param name="recursive">Whether subcommands have the option, too.</param>
    public static Option<string?> CreateOption(bool recursive = false) => new(OptionName, "-address")
    {
        Description = $"a node's URL (default: {Variable}, then {Default})",
        HelpName = "url",
        Recursive = recursive,
    };

    /// <summary>
    /// The certificate authorities that the program trusts to issue the nodes' certificates; null for the authorities that this machine
    /// trusts.
    /// </summary>
    public TrustedAuthorities? Trusted { get; init; }

    /// <summary>The cluster that must answer at a member's address; null for an address that the user has given.</summary>
    public string? ClusterId { get; init; }

    /// <summary>
    /// Whether to accept any certificate from the node. Use this only for a node on this machine, and only for requests that contain no
    /// secrets.
    /// </summary>
    public bool AcceptsAnyCertificate { get; init; }

    /// <summary>
    /// The other URLs that were listed in the same option or environment variable. They are used if this node does not answer.
    /// </summary>
    public IReadOnlyList<Uri> Others { get; init; } = [];

    /// <summary>The token for the cluster; null for none.</summary>
    public string? Token { get; init; }

    /// <summary>What the user should check if no node answers.</summary>
    public string Advice => Source switch
    {
        Default or HttpsDefault => $"is one running? To use another node, set {OptionName} or {Variable}",
        Member => "is it running, and can it be reached from here?",
        _ => $"is it running, and is {Source} right?",
    };

    /// <summary>What the user should check if a program other than Keva answers at the address.</summary>
    public string ForeignServerAdvice =>
        Source is Default or HttpsDefault or Member ? $"to use another address, set {OptionName} or {Variable}" : $"is {Source} right?";

    /// <summary>
    /// Builds the address of another member from the host and port that this node has reported for that member. Returns null if the host
    /// and port do not form a valid address, or if the token would have to leave HTTPS.
    /// </summary>
    /// <param name="httpAddress">The member's host and port.</param>
    /// <param name="tls">Whether the member accepts TLS, plain HTTP or both; null if this node does not know.</param>
    /// <param name="clusterId">The member's cluster. A node of another cluster then refuses all requests. Null accepts any.</param>
    public NodeAddress? ForMember(string httpAddress, string? tls, string? clusterId = null) =>
        MemberDiscovery.UrlOf(httpAddress, tls, needsHttps: Url.Scheme == Uri.UriSchemeHttps) is { } url
            ? new NodeAddress(url, Member) { Trusted = Trusted, Token = Token, ClusterId = clusterId }
            : null;

    /// <summary>Says why <see cref="ForMember"/> has returned null.</summary>
    public string ProblemWithMember(string httpAddress, string? tls) => Url.Scheme == Uri.UriSchemeHttps && tls == "off"
        ? $"{httpAddress} has no TLS, and keva never leaves HTTPS; to ask the members, give an address with http://"
        : $"'{httpAddress}' is no address";

    /// <summary>A node that is in no cluster refuses no request, so check the id in the answer, too.</summary>
    /// <exception cref="KevaException">Another cluster has this member's address.</exception>
    public void CheckCluster(string? answeredId)
    {
        if (ClusterId is not null && answeredId != ClusterId)
        {
            throw new KevaException(KevaException.NoAnswer, $"The node at {Url} belongs to another cluster.");
        }
    }

    /// <param name="given">The value of the <c>--address</c> option.</param>
    /// <param name="ca">The value of the option from <see cref="TrustedAuthorities.CreateOption"/>.</param>
    /// <param name="tokenFile">The value of the option from <see cref="ClientToken.CreateOption"/>.</param>
    /// <param name="address">The address, if it is valid.</param>
    /// <param name="problem">What is wrong, if the address is not valid.</param>
    public static bool TryFind(
        string? given,
        string? ca,
        string? tokenFile,
        [NotNullWhen(true)] out NodeAddress? address,
        [NotNullWhen(false)] out string? problem)
    {
        string? token = null;
        if (!TrustedAuthorities.TryFind(ca, out var trusted, out problem) || !ClientToken.TryFind(tokenFile, out token, out problem))
        {
            address = null;
            return false;
        }

        // If the user has specified a certificate authority for the nodes' certificates, the nodes use TLS, so the default address is an
        // https URL.
        var standard = trusted is null ? Default : HttpsDefault;
        var variable = Environment.GetEnvironmentVariable(Variable);
        var (text, source) = (given, variable) switch
        {
            ({ } option, _) => (option, OptionName),
            (_, { Length: > 0 } set) => (set, Variable),
            _ => (standard, standard),
        };

        try
        {
            var urls = NodeAddresses.Read(string.Join(',', text.Split(',').Select(one => WithScheme(one.Trim(), trusted is not null))));
            address = new NodeAddress(urls[0], source) { Others = urls[1..], Trusted = trusted, Token = token };
            return true;
        }
        catch (ArgumentException)
        {
            address = null;
            problem = $"'{text}' is not the URL of a node; it must look like {Default}";
            return false;
        }
    }

    private static string WithScheme(string address, bool isSecured) =>
        HostAndPort.TryParse(address, out _, out _) ? $"{(isSecured ? Uri.UriSchemeHttps : Uri.UriSchemeHttp)}://{address}" : address;
}
