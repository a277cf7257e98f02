using Keva.Node.Membership.Stops;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Simulator.Rules;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Operations;

/// <summary>What a supervisor has relied on when it stopped a node.</summary>
internal enum StopBasis
{
    /// <summary>The node had the stop permit, or status said that it may stop.</summary>
    Status,

    /// <summary>The node got leave to stop without the permit, because it found that waiting cannot help.</summary>
    Exception,

    /// <summary>The node just got SIGTERM, and has a few seconds to hand over its vote and its replicas.</summary>
    Signal,
}

/// <summary>Checks that no planned stop costs a Raft group its majority.</summary>
internal sealed class MajorityRule(SimulatedCluster cluster, FleetFaults faults)
{
    // The time in which all nodes learn of a crash.
    private static readonly TimeSpan DetectionTime = TimeSpan.FromSeconds(7);

    // A node stops waiting for its permit after ten seconds without a majority.
    private static readonly TimeSpan FaultMemory = TimeSpan.FromSeconds(15);

    /// <summary>Whether the supervisor means to stop the whole cluster.</summary>
    public bool IsShutdown { get; set; }

    public void OnStopBegun(SimulatedProcess process, StopBasis basis)
    {
        if (!IsShutdown && cluster.ChecksRules)
        {
            var begunAt = cluster.World.Now;
            cluster.WhenEnded(process, () => cluster.Guard(() => Check(process, basis, begunAt)));
        }
    }

    /// <summary>Call this if a pod that was scaled away stops while it is still a member.</summary>
    public void CheckSurplusPod(SimulatedMachine pod)
    {
        // A crash of the leader can delay the news of a desired state beyond the time for which a pod waits.
        if (IsShutdown || !cluster.ChecksRules || faults.WasActiveSince(cluster.World.Now - DesiredMembers.FileDelay))
        {
            return;
        }

        foreach (var (group, configuration) in Configurations().Where(one => one.Group != 0))
        {
            Require(!configuration.IsVoter(pod.Node), "a surplus pod stays until its replicas have moved", $"{pod.Name} has group {group}");
        }
    }

    private void Check(SimulatedProcess stopped, StopBasis basis, TimeSpan begunAt)
    {
        // Without the permit, a node stops within seconds whether or not the cluster can act. So the manual promises less in a fault.
        if (basis != StopBasis.Status && faults.WasActiveSince(begunAt - FaultMemory))
        {
            return;
        }

        foreach (var (group, configuration) in Configurations())
        {
            foreach (var voters in new[] { configuration.Voters, configuration.OutgoingVoters }.Where(set => set.Contains(stopped.Id)))
            {
                // The only voter must be able to restart.
                var others = voters.Count(voter => voter != stopped.Id && CouldBeCountedOn(voter, begunAt));
                Require(
                    others != voters.Length / 2 || voters.Length == 1,
                    "a planned step keeps every majority",
                    $"{stopped} has stopped ({basis}), and leaves {others} running voters in group {group}: "
                    + $"{ConfigurationRules.Describe(configuration)}");
            }
        }
    }

    // A crash that nobody could have noticed before the stop is no fault of that stop.
    private bool CouldBeCountedOn(NodeId voter, TimeSpan begunAt)
    {
        var machine = cluster.Machines.First(one => one.Node == voter);
        return machine.IsRunning || faults.CrashTimeOf(machine) > begunAt - DetectionTime;
    }

    private IEnumerable<(uint Group, ClusterConfiguration Configuration)> Configurations() => cluster.Rules.Spaces.Table.All
        .Where(space => !space.IsEnding)
        .Select(space => (space.Group, cluster.Rules.Spaces[new GroupId(space.Group)].Voters))
        .Prepend((0u, cluster.Rules.Raft.Configurations.Committed!));
}
