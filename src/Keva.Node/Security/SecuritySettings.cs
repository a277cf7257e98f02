using System.Collections.Immutable;
using Keva.Node.Configuration.Layers;
using Keva.Node.Security.Admission;
using Keva.Node.Security.Tls;

namespace Keva.Node.Security;

/// <summary>
/// The settings under <c>security</c>. Three of them name the files that enable TLS, both for users and between nodes. Set either all three
/// or none of them. Another setting says whether requests need a token even before the first token exists.
/// </summary>
internal sealed record SecuritySettings
{
    private const string IdentityPlaceholder = "{identity}";

    /// <summary>The file with the node's certificate and its intermediate certificates, in PEM. Empty if the node uses no TLS.</summary>
    public required string Certificate { get; init; }

    /// <summary>The file with the private key of the certificate, in PEM.</summary>
    public required string Key { get; init; }

    /// <summary>
    /// The file with the authorities, in PEM. A node belongs to this cluster if one of these authorities issued its certificate.
    /// </summary>
    public required string Ca { get; init; }

    /// <summary>
    /// The current step of a running cluster's migration to TLS. <see cref="TlsMode.Required"/> if no migration is in progress.
    /// </summary>
    public required TlsMode Transition { get; init; }

    /// <summary>
    /// Whether requests need a token even before the first token exists. If so, the routes that need a token refuse all requests until
    /// then, except the request that creates the first token.
    /// </summary>
    public required bool Tokens { get; init; }

    /// <summary>The hash of the operator's secret, which creates the first token; empty for none. Implies <see cref="Tokens"/>.</summary>
    public string BootstrapHash { get; init; } = "";

    /// <summary>The tokens that a new or restored cluster gets. Each token is named after its right.</summary>
    internal ImmutableArray<(string Right, string Hash)> FirstTokens { get; init; } = [];

    internal AllowList Allow { get; init; } = AllowList.Default;

    internal bool RequiresTokens => Tokens || BootstrapHash.Length > 0 || !FirstTokens.IsEmpty;

    /// <summary>Whether the node accepts and opens plain connections, TLS connections, or both.</summary>
    internal TlsMode Mode => Certificate.Length == 0 ? TlsMode.Off : Transition;

    internal static SecuritySettings Bind(SettingsSection section) => new()
    {
        Certificate = section.Text("certificate"),
        Key = section.Text("key"),
        Ca = section.Text("ca"),
        Allow = section.Items<AllowList>("allow", AllowList.Read),
        Tokens = section.Switch("tokens"),
        BootstrapHash = section.Sha256("bootstrap-hash"),
        FirstTokens = section.NamedHashes("first-tokens", required: "admin", "backup", "metrics", "operate"),
        Transition = section.Choice("transition", ("none", TlsMode.Required), ("accept", TlsMode.Accept), ("send", TlsMode.Send)),
    };

    /// <summary>Replaces <c>{identity}</c> in the paths with the node's name, so that all nodes can share one configuration file.</summary>
    internal SecuritySettings ForNode(string identity) => this with
    {
        Certificate = Certificate.Replace(IdentityPlaceholder, identity, StringComparison.Ordinal),
        Key = Key.Replace(IdentityPlaceholder, identity, StringComparison.Ordinal),
        Ca = Ca.Replace(IdentityPlaceholder, identity, StringComparison.Ordinal),
    };
}
