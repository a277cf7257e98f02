using Keva.Raft;
using Keva.Simulator.Plans;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Operations;

/// <summary>Checks that the same members vote after restarts as before, whatever faults happen meanwhile.</summary>
internal sealed class KeptVotesRule(SimulatedCluster cluster, Fleet fleet)
{
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(10);

    private OperationsPlan Plan => cluster.Plan.Operations!;

    private IEnumerable<string> Voters => cluster.Rules.Raft.Configurations.Committed!.Voters.Select(NameOf).Order(StringComparer.Ordinal);

    public void Around(Action restarts)
    {
        // A removed member loses its claim, and the protection of zones comes first.
        var keepsMembers = !Plan.LeaveOnStop && Plan.DeadServerCleanup == TimeSpan.Zero;
        if (!keepsMembers || Plan.Zones.Length > 0 || fleet.Wanted.Length <= Plan.Voters)
        {
            restarts();
            return;
        }

        var before = SettleVotes();
        restarts();
        var after = SettleVotes();
        Require(before == after, "a node that only restarts gets its vote back", $"the voters were {before}, and are now {after}");
    }

    private string SettleVotes()
    {
        fleet.Faults.End();
        fleet.WaitUntil("the cluster is healthy", () => fleet.Operator.IsHealthy);
        cluster.World.AdvanceBy(SettleTime);
        var voters = string.Join(", ", Voters);
        cluster.World.Execute(() => fleet.Faults.Start(Plan.FaultInterval));
        return voters;
    }

    private string NameOf(NodeId node) => cluster.Machines.First(machine => machine.Node == node).Name;
}
