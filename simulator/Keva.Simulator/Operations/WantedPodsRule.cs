using Keva.Node.Membership.Stops;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Operations;

/// <summary>Checks that the leader removes no pod that the StatefulSet wants, once that pod has served.</summary>
internal sealed class WantedPodsRule(SimulatedCluster cluster)
{
    private readonly List<SupervisedNode> served = [];

    // The manual says that a scale-down and a scale-up within the delay of the files can arrive out of order.
    private TimeSpan appliesFrom;

    public void OnScaledDown()
    {
        served.RemoveAll(pod => !pod.IsWanted);
        appliesFrom = cluster.World.Now + DesiredMembers.FileDelay;
    }

    public void Check(IEnumerable<SupervisedNode> wanted)
    {
        if (!cluster.ChecksRules || cluster.Rules.Raft.Configurations.Committed is not { } members)
        {
            return;
        }

        foreach (var pod in served)
        {
            Require(members.Find(pod.Machine.Node) is not null, "a wanted pod stays a member", $"the leader has removed {pod}");
        }

        if (cluster.World.Now >= appliesFrom)
        {
            served.AddRange([.. wanted.Except(served).Where(pod => pod.IsAvailable && members.Find(pod.Machine.Node) is not null)]);
        }
    }
}
