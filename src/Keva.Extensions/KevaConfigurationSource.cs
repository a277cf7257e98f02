using Keva.Client;
using Keva.Extensions.Configuration;
using Microsoft.Extensions.Configuration;

namespace Keva.Extensions;

/// <summary>
/// A configuration source that reads an application's settings from Keva keys. The settings can change while the application runs.
/// </summary>
/// <param name="prefix">
/// The key prefix. With <c>app/</c>, the key <c>app/Feature/Limit</c> is the setting <c>Feature:Limit</c>.
/// </param>
public sealed class KevaConfigurationSource(string prefix) : IConfigurationSource
{
    // The setting is a text, or an array. The client finds further members by itself, so the first elements are enough.
    private static readonly string[] AddressSettings = ["Keva:Addresses", .. "012345678".Select(index => $"Keva:Addresses:{index}")];

    private static readonly string[] ClientSettings =
        ["ConnectionStrings:keva", "Keva:Token", "Keva:AuthorityFile", "Keva:TokenFile", "Keva:DiscoverMembers", .. AddressSettings];

    /// <summary>The key prefix.</summary>
    public string Prefix { get; } = prefix;

    /// <summary>
    /// The URLs of nodes, separated by commas. Null means the value of <c>ConnectionStrings:keva</c> or <c>Keva:Addresses</c> in an earlier
    /// configuration source, or else <c>KEVA_ADDRESS</c>. Without any of these, the settings come from this machine's node. If this
    /// option is null, and <c>AddKevaClient</c> names none of the settings' nodes, the application does not start.
    /// </summary>
    public string? Addresses { get; set; }

    /// <summary>
    /// The token, if the cluster requires one. Null means the value of <c>Keva:Token</c> in an earlier configuration
    /// source, or else <c>KEVA_TOKEN</c>.
    /// </summary>
    public string? Token { get; set; }

    /// <summary>
    /// A file with the token, as <see cref="KevaClientOptions.TokenFile"/>. Null means the value of <c>Keva:TokenFile</c> in an earlier
    /// configuration source.
    /// </summary>
    public string? TokenFile { get; set; }

    /// <summary>
    /// A PEM file with the certificate authorities that issue the nodes' certificates. Null means the value of <c>Keva:AuthorityFile</c> in
    /// an earlier configuration source, or else <c>KEVA_CA</c>.
    /// </summary>
    public string? AuthorityFile { get; set; }

    /// <summary>
    /// Whether the application can start without Keva. If the application has started without Keva, the settings arrive as a configuration
    /// change as soon as a node answers.
    /// </summary>
    public bool Optional { get; set; }

    /// <summary>
    /// Whether a value that is a JSON object or array becomes a section. With <c>{"FreeFrom":50}</c> in the key <c>app/Shipping</c>, the
    /// setting <c>Shipping:FreeFrom</c> is 50. If a key's JSON becomes invalid, the application keeps that key's last valid settings, and
    /// the health check reports <c>Degraded</c>. An application does not start beside invalid JSON, unless the source is
    /// <see cref="Optional"/>. By default, each value is plain text.
    /// </summary>
    public bool ParseJson { get; set; }

    /// <summary>
    /// How long the application waits for the settings at startup. <see cref="Timeout.InfiniteTimeSpan"/> means no limit.
    /// </summary>
    public TimeSpan LoadTimeout { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// How long a reload waits for the settings. After that, the application keeps its current settings, and the new ones arrive later as a
    /// configuration change.
    /// </summary>
    internal TimeSpan ReloadTimeout { get; set; } = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// Receives a message about each problem that does not stop the application. By default, the messages go to the standard error. Once
    /// the application has started with <c>AddKevaClient</c>, they go to its log instead.
    /// </summary>
    public Action<string> OnWarning { get; set; } = DefaultOnWarning;

    internal static Action<string> DefaultOnWarning { get; } = static message => Console.Error.WriteLine(message);

    /// <inheritdoc/>
    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        if (!TestHost.Configures(builder, this))
        {
            return new KevaConfigurationProvider(this, NodesOf(EarlierSources.Read(builder, this, ClientSettings)));
        }

        var provider = new KevaConfigurationProvider(this, FindNodes());
        if (builder is IConfiguration growing)
        {
            provider.FollowUntilStart(growing, FindNodes);
        }

        return provider;

        KevaClientOptions FindNodes() => NodesOf(TestHost.Read(builder, ClientSettings));
    }

    /// <param name="values">The values of <see cref="ClientSettings"/>.</param>
    private KevaClientOptions NodesOf(string?[] values)
    {
        var listed = string.Join(',', values[5..].Where(address => !string.IsNullOrEmpty(address)));
        return new KevaClientOptions
        {
            Addresses = Addresses ?? new[] { values[0], listed }.FirstOrDefault(addresses => addresses is { Length: > 0 }),
            Token = Token ?? values[1],
            AuthorityFile = AuthorityFile ?? values[2],
            TokenFile = TokenFile ?? values[3],
            DiscoverMembers = ClientOptionsSetup.ReadSwitch("Keva:DiscoverMembers", values[4]) ?? true,
        };
    }
}
