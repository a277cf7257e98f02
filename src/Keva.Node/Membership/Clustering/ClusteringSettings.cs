using Keva.Node.Configuration.Layers;
using Keva.Store.Commands;

namespace Keva.Node.Membership.Clustering;

/// <summary>The settings in the section <c>cluster</c>, except the cluster's name.</summary>
internal sealed record ClusteringSettings
{
    /// <summary>How long a node may be unreachable before the other nodes consider its application's actors dead. 5 s to 1 h.</summary>
    public required TimeSpan DownAfter { get; init; }

    /// <summary>The command version at which this node wants to form a new cluster. An existing cluster keeps its version.</summary>
    public int CommandVersion { get; init; } = CommandVersions.Latest;

    internal static ClusteringSettings Bind(SettingsSection section) => new()
    {
        DownAfter = section.Duration("down-after", "5s", "1h"),
        CommandVersion = (int)section.VersionOrLatest("command-version", CommandVersions.Floor, CommandVersions.Latest),
    };
}
