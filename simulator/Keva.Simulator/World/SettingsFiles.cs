using System.Collections.Immutable;
using Keva.Node.Base.Network;
using Keva.Node.Configuration;
using Keva.Node.Hosting.Settings;
using Keva.Node.Membership;
using Keva.Raft.Membership;
using Keva.Simulator.Plans;

namespace Keva.Simulator.World;

/// <summary>Creates the settings that an operator writes for a node: the founders of the cluster, or an address for joining it.</summary>
internal sealed class SettingsFiles(SimulatedCluster cluster)
{
    private const int HttpPort = 3800;

    private ClusterConfiguration? Committed => cluster.Rules.Raft.Configurations.Committed;

    private int Founders => cluster.Plan.Membership.Founders;

    public NodeSettings For(SimulatedMachine machine)
    {
        var plan = cluster.Plan;

        // If all founders have lost their data, and faults keep all other members away, the founders form a new cluster. So in runs with
        // such faults, the operator lets a founder without data join. If all machines are founders, a majority of them still has its data.
        var mustJoin = machine.MustJoin || (machine.WasWiped && Founders < cluster.Machines.Count && !cluster.KeepsCommandLines);
        return plan.Settings with
        {
            Identity = machine.Name,
            WorkingDirectory = machine.Name,
            Backup = machine.BackupSettings ?? (machine.Number <= plan.Backups?.Writers ? plan.Backups.Settings : plan.Operations?.Backups),
            Security = plan.Operations is { Losses: > 0 }
                ? plan.Settings.Security with { FirstTokens = [.. OperationsPlan.FirstTokens] }
                : plan.Settings.Security,
            PeerEndpoint = machine.PeerAddress,
            HttpEndpoint = new HostAndPort(machine.Name, HttpPort),
            InitialMembers = mustJoin ? [] : FoundersNow(),
            JoinAddresses = mustJoin ? [.. SeedsFor(machine).Select(seed => seed.PeerAddress)] : [],
            IsNewCluster = machine.HasNewClusterOption,
            Membership = MembershipOf(machine),
            Raft = plan.Settings.Raft with
            {
                SnapshotChunkBytes = plan.Settings.Raft.SnapshotChunkBytes + (machine.Number * plan.ChunkBytesStep),
                ElectionTimeout = plan.Settings.Raft.ElectionTimeout + (machine.Number == 1 ? plan.FirstNodeDelay : TimeSpan.Zero),
            },
        };
    }

    /// <summary>The machines that would form the cluster with these settings, and the configuration that they would agree on.</summary>
    public (SimulatedMachine[] Machines, ClusterConfiguration Members) FirstMembers(int commandVersion)
    {
        var membership = MembershipOf(cluster.Machines[0]);
        var count = Founders > 0 ? Founders : Math.Max(membership.Founders.Length, membership.BootstrapExpect);
        SimulatedMachine[] machines = [.. cluster.Machines.Take(count)];
        var members = machines.Select(machine =>
            new RaftMember(machine.Node, machine.Name, machine.PeerAddress.ToString(), new HostAndPort(machine.Name, HttpPort).ToString()));
        return (machines, ClusterConfiguration.OfVoters(members, commandVersion));
    }

    private MembershipSettings MembershipOf(SimulatedMachine machine)
    {
        var settings = cluster.Plan.Settings.Membership;
        if (cluster.Plan.Stalls is { HasZones: true } stalls)
        {
            return settings with { Zone = stalls.ZoneOf(machine), LeaderZones = [StallPlan.LeaderZone] };
        }

        var zones = cluster.Plan.Operations?.Zones ?? cluster.Plan.Zones;
        settings = zones.Length > 0 ? settings with { Zone = zones.Substring(machine.Number - 1, 1) } : settings;
        return cluster.Plan.Operations?.ApplyTo(settings) ?? settings;
    }

    private IEnumerable<SimulatedMachine> SeedsFor(SimulatedMachine machine) =>
        cluster.SeedList?.Invoke() ?? [cluster.JoinTarget ?? JoinTargetFor(machine)];

    // When operators move a node, they write its new address into the files of nodes that start later.
    private ImmutableArray<InitialMember> FoundersNow() =>
        [.. cluster.Machines.Take(Founders)
            .Select(machine => new InitialMember(machine.Name, machine.PeerAddress, new HostAndPort(machine.Name, HttpPort)))];

    /// <summary>
    /// Returns the machine that a node should join: any member of the cluster, or the first machine if there is no cluster yet.
    /// </summary>
    private SimulatedMachine JoinTargetFor(SimulatedMachine machine)
    {
        var members = cluster.Machines
            .Where(other => other != machine && other.HasData && Committed?.Find(other.Node) is not null)
            .ToArray();
        return members.Length > 0
            ? cluster.Random.Pick(members)
            : cluster.Machines[machine.Number == 1 && cluster.Machines.Count > 1 ? 1 : 0];
    }
}
