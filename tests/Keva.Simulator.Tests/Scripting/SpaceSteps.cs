using Keva.Api;
using Keva.Node.Health;
using Keva.Store.Spaces;
using static Keva.Simulator.Tests.Scripting.ScriptedNode;

namespace Keva.Simulator.Tests.Scripting;

/// <summary>The steps of stories with spaces and spread keys.</summary>
internal static class SpaceSteps
{
    /// <summary><c>keva space create</c>, which ends when the space serves.</summary>
    public static void CreateSpace(this ScriptedNode node, string prefix, int replicas = Space.DefaultReplicas) =>
        node.Operate($"the space {prefix}", services =>
            services.Spaces.CreateAsync(Bytes(prefix), force: false, movesKeys: false, replicas));

    /// <summary><c>keva spread --yes</c>, which ends with the move.</summary>
    public static void Spread(this ScriptedNode node, string prefix, int? parts = null)
    {
        var request = new SpreadRequest { Prefix = prefix, Parts = parts };
        node.Operate($"spreading {prefix}", async services => (await services.Layouts.SpreadAsync(request)).Failure);
        node.WaitForEndOfMove();
    }

    public static void WaitForEndOfMove(this ScriptedNode node) => node.Cluster.WaitUntil(
        "the move ends", () => node.Process.Spaces.Table is var table && table.StoredLayout is null or { IsSettled: true });

    /// <summary>Waits until all spaces and parts have all their replicas, and no replica moves.</summary>
    public static void WaitForWholeSpaces(this ScriptedNode node)
    {
        // The health is too expensive to evaluate after each step.
        var deadline = node.Cluster.Now + TimeSpan.FromMinutes(3);
        while (!node.Process.Spaces.Table.All.All(space => space.IsSettled) || !node.Spaces().All(space => space.IsHealthy))
        {
            Assert.True(node.Cluster.Now < deadline, string.Join("; ", new HealthAdvice(node.Status.Overall).Problems));
            node.Cluster.Wait(TimeSpan.FromMilliseconds(100));
        }
    }

    /// <summary>What <c>keva space list</c> shows.</summary>
    public static IReadOnlyList<SpaceHealth> Spaces(this ScriptedNode node) => node.Status.Spaces;

    /// <param name="group">The prefix of a space, or the name of a part.</param>
    public static ScriptedNode[] ReplicasOf(this ScriptedCluster cluster, string group)
    {
        cluster.WaitUntil($"all nodes know {group}", () => cluster.Running.All(node => node.Process.Spaces.Table.Named(group) is not null));
        var members = cluster.Running[0].Spaces().Single(space => space.Prefix == group).Replicas.Members;
        return [.. cluster.Nodes.Concat(cluster.Joiners).Where(node => members.Any(member => member.Id == node.Machine.Node))];
    }

    public static ScriptedNode LeaderOfSpace(this ScriptedCluster cluster, string group)
    {
        cluster.WaitUntil($"{group} has a leader", () => cluster.Running.Count(Leads) == 1);
        return cluster.Running.Single(Leads);

        bool Leads(ScriptedNode node) =>
            node.Process.Spaces.Replicas.Any(replica => replica.Prefix == group && replica.View.Leader == node.Machine.Node);
    }
}
