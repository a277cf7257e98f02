using System.Collections.Immutable;
using Keva.Node.Configuration;
using Keva.Node.Configuration.Layers;

namespace Keva.Node.Membership;

/// <summary><c>membership</c>: how nodes become members, and when they are removed.</summary>
internal sealed record MembershipSettings
{
    /// <summary>
    /// Nodes that join become voters until there are this many voters. All further nodes are learners, which also serve reads. 1 to 9.
    /// </summary>
    public required int Voters { get; init; }

    /// <summary>
    /// If nodes are started with <c>--join</c> and find no cluster, this many of them form a new cluster together. With 0, they wait until
    /// they find a cluster. The value must be equal on all of these nodes. 0 to 9.
    /// </summary>
    public required int BootstrapExpect { get; init; }

    /// <summary>A member that has not answered for this long is removed. 0: members are never removed automatically. 0 to 365 d.</summary>
    public required TimeSpan DeadServerCleanup { get; init; }

    /// <summary>
    /// Whether this node always uses the peer addresses from its own settings, even if a peer announces a different address. Applies only
    /// to the peers that the settings list.
    /// </summary>
    public required bool FixedAddresses { get; init; }

    /// <summary>
    /// The zone of this node, such as a rack; empty for none. The replicas of a space (a key prefix with a Raft group of its own) are
    /// spread across zones.
    /// </summary>
    public string Zone { get; init; } = "";

    /// <summary>The zones whose nodes should lead; empty for all zones.</summary>
    public ImmutableArray<string> LeaderZones { get; init; } = [];

    /// <summary>The only nodes that may form a new cluster. If it is empty, <see cref="BootstrapExpect"/> decides.</summary>
    internal ImmutableArray<string> Founders { get; init; } = [];

    /// <summary>The file with the desired state; empty for none.</summary>
    internal string DesiredStateFile { get; init; } = "";

    /// <summary>Whether the node leaves its cluster when it stops.</summary>
    internal bool LeaveOnStop { get; init; }

    /// <summary>The names that the desired state counts; null if the node has no desired state.</summary>
    internal NumberedNames? Names => DesiredStateFile is "" ? null : NumberedNames.Of(Founders);

    internal bool IsInOtherZone => !MayLeadIn(Zone);

    internal bool MayLeadIn(string zone) => LeaderZones.IsEmpty || LeaderZones.Contains(zone, StringComparer.Ordinal);

    internal static MembershipSettings Bind(SettingsSection section) => new()
    {
        Voters = (int)section.Count("voters", 1, 9),
        BootstrapExpect = (int)section.Count("bootstrap-expect", 0, 9),
        Founders = section.Names("founders", max: 9),
        DesiredStateFile = section.Text("desired-state"),
        DeadServerCleanup = section.Duration("dead-server-cleanup", "0s", "365d"),
        LeaveOnStop = section.Switch("leave-on-stop"),
        FixedAddresses = section.Switch("fixed-addresses"),
        Zone = section.OptionalName("zone"),
        LeaderZones = section.Names("leader-zones"),
    };
}
