using Keva.Node.Base.Network;
using Keva.Node.Configuration.Layers;

namespace Keva.Node.Configuration.KevaToml;

/// <summary>The content of a keva.toml file.</summary>
/// <param name="Name">The path of the file as the user wrote it.</param>
/// <param name="Nodes">The <c>[[node]]</c> tables, in the order of the file.</param>
/// <param name="Settings">The settings that hold for all nodes.</param>
internal sealed record KevaTomlFile(string Name, IReadOnlyList<ConfiguredNode> Nodes, IReadOnlyList<SettingValue> Settings)
{
    public ConfigurationOrigin Origin => new(OriginKind.Toml, Name);

    public string Identities => string.Join(", ", Nodes.Select(node => node.Member.Name));
}

/// <summary>One <c>[[node]]</c> table of keva.toml.</summary>
/// <param name="Member">The name and the addresses of the node.</param>
/// <param name="WaitTime">The node's own election timeout; null if the table has none.</param>
/// <param name="Origin">The line with <c>[[node]]</c>.</param>
/// <param name="Etcd">The address for etcd's clients; null if the table has none.</param>
internal sealed record ConfiguredNode(InitialMember Member, SettingValue? WaitTime, ConfigurationOrigin Origin, HostAndPort? Etcd);
