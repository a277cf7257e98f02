using System.Collections.Immutable;
using Keva.Node.Backups.Schedule;
using Keva.Node.Base.Network;
using Keva.Node.Configuration;
using Keva.Node.Dispatch;
using Keva.Node.Gossip;
using Keva.Node.Group.Consensus;
using Keva.Node.Group.State;
using Keva.Node.Http.Server;
using Keva.Node.Journaling;
using Keva.Node.Journaling.Sql;
using Keva.Node.Membership;
using Keva.Node.Membership.Clustering;
using Keva.Node.Security;
using Keva.Node.Telemetry;
using Keva.Node.Telemetry.Warnings;
using Keva.Node.Transport;

namespace Keva.Node.Hosting.Settings;

/// <summary>
/// The settings of a node. They have been checked, and never change. The code contains no default values: all of them are in
/// <c>hocon/reference.conf</c>, so that people find them in one place.
/// </summary>
internal sealed record NodeSettings
{
    /// <summary>
    /// The node's unique name: 1 to 64 characters of <c>A–Z a–z 0–9 . _ -</c>. The first character is a letter or a digit.
    /// </summary>
    public required string Identity { get; init; }

    /// <summary>The directory in which the node keeps its data. A relative path is resolved against the current directory.</summary>
    public required string WorkingDirectory { get; init; }

    /// <summary>
    /// The name of the node's cluster. Nodes with different cluster names never talk to each other. May contain the same characters as
    /// <see cref="Identity"/>.
    /// </summary>
    public required string ClusterName { get; init; }

    /// <summary>
    /// True if the user has not set a cluster name. In that case, a joining node takes the name of the cluster to which its seeds belong.
    /// </summary>
    public bool AdoptsClusterName { get; init; }

    /// <summary>The address at which other nodes reach this one, and on which it listens for them (<c>keva_port</c>).</summary>
    public required HostAndPort PeerEndpoint { get; init; }

    /// <summary>The address at which users reach this node, and on which it listens for them (<c>user_port</c>).</summary>
    public required HostAndPort HttpEndpoint { get; init; }

    /// <summary>The address on which the node serves etcd's protocol (<c>etcd_port</c>); null if it does not.</summary>
    internal HostAndPort? EtcdEndpoint { get; init; }

    /// <summary>The URL that etcd's clients get for this node; empty if the node does not serve them.</summary>
    internal string EtcdUrl => EtcdEndpoint is null ? "" : $"{(Security.Certificate.Length == 0 ? "http" : "https")}://{EtcdEndpoint}";

    internal bool KeepsPreviousValues => Store.PreviousValues || EtcdEndpoint is not null;

    /// <summary>
    /// The initial members of a new cluster, including this node, ordered by name. Empty if the node joins an existing cluster
    /// (<see cref="JoinAddresses"/>). Only used while the working directory is empty.
    /// </summary>
    public required ImmutableArray<InitialMember> InitialMembers { get; init; }

    /// <summary>
    /// The addresses of nodes through which this node finds an existing cluster; empty for an initial member of a new cluster.
    /// </summary>
    public ImmutableArray<HostAndPort> JoinAddresses { get; init; } = [];

    /// <inheritdoc cref="StartOptions.NewCluster"/>
    internal bool IsNewCluster { get; init; }

    /// <summary>The hosts of all nodes in keva.toml, also if this node joins.</summary>
    internal ImmutableArray<string> ListedHosts { get; init; } = [];

    public required RaftSettings Raft { get; init; }

    public required JournalSettings Journal { get; init; }

    public required SqlJournalSettings SqlJournal { get; init; }

    public required StoreSettings Store { get; init; }

    public required HttpSettings Http { get; init; }

    public required TransportSettings Transport { get; init; }

    public required GossipSettings Gossip { get; init; }

    public required SecuritySettings Security { get; init; }

    public required MembershipSettings Membership { get; init; }

    public required ClusteringSettings Clustering { get; init; }

    public required ActorSettings Actors { get; init; }

    public required AkkaSettings Akka { get; init; }

    public required LoggingSettings Logging { get; init; }

    public required TelemetrySettings Telemetry { get; init; }

    public required WarningSettings Warnings { get; init; }

    /// <summary>Null if an application has built these settings by hand.</summary>
    internal BackupSettings? Backup { get; init; }
}
