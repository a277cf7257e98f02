using Akka.Actor.Setup;
using Akka.Hosting;

namespace Keva.Discovery;

/// <summary>
/// The settings for service discovery through a Keva cluster's gossip protocol. Pass them to <c>WithKevaDiscovery</c> or to any method that
/// accepts <see cref="IDiscoveryOptions"/>. If a property is null, its default value is used.
/// </summary>
public sealed class KevaDiscoveryOptions : IDiscoveryOptions
{
    /// <summary>The name of the discovery method. Its settings are at <c>akka.discovery.NAME</c>.</summary>
    public string ConfigPath { get; set; } = "serf";

    /// <inheritdoc/>
    public Type Class => typeof(SerfDiscovery);

    /// <summary>
    /// Whether this is the default discovery method. Cluster bootstrap and other users of Akka.Discovery use the default method if their
    /// settings name no method.
    /// </summary>
    public bool IsDefaultPlugin { get; set; } = true;

    /// <summary>The URLs of nodes, separated by commas. The default is <c>KEVA_ADDRESS</c>.</summary>
    public string? Address { get; set; }

    /// <summary>The token, if the cluster requires one. The default is <c>KEVA_TOKEN</c>.</summary>
    public string? Token { get; set; }

    /// <summary>A PEM file with the certificate authorities that issue the nodes' certificates. The default is <c>KEVA_CA</c>.</summary>
    public string? AuthorityFile { get; set; }

    /// <inheritdoc/>
    public void Apply(AkkaConfigurationBuilder builder, Setup? setup = null)
    {
        var block = "akka.discovery." + ConfigPath;
        new HoconLines()
            .Add(block + ".class", $"{Class.FullName}, {Class.Assembly.GetName().Name}".ToHocon())
            .Add(block + ".address", Address?.ToHocon())
            .Add(block + ".token", Token?.ToHocon())
            .Add(block + ".authority-file", AuthorityFile?.ToHocon())
            .Add("akka.discovery.method", IsDefaultPlugin ? ConfigPath.ToHocon() : null)
            .PrependTo(builder);
        builder.AddHocon(SerfDiscovery.DefaultConfiguration(), HoconAddMode.Append);
    }
}
