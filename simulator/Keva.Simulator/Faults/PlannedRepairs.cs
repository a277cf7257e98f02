using Keva.Node.Membership.Removals;
using Keva.Raft;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Faults;

/// <summary>
/// In a healthy cluster with spaces, an operator does one of two things. The operator replaces two nodes, one after the other, and waits
/// only until each new node is ready. Or two nodes of a space fail, and the operator tries to remove both.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="random">The random generator.</param>
/// <param name="awaitMembership">Waits until all nodes are members again.</param>
internal sealed class PlannedRepairs(SimulatedCluster cluster, SeededRandom random, Action awaitMembership)
{
    private const string Repairs = "planned repairs end";

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(5);

    private IEnumerable<NodeId[]> VotersOfSpaces =>
        cluster.Rules.Spaces.Table.All.Select(space => cluster.Rules.Spaces[new GroupId(space.Group)].Voters.Voters.ToArray());

    public void Run()
    {
        var voters = cluster.Rules.Raft.Configurations.Committed!.Voters;
        var survivesLoss = Math.Min(voters.Length, cluster.Plan.Settings.Membership.Voters) >= Keva.Store.Spaces.Space.DefaultReplicas;
        if (cluster.Rules.Spaces.Table.IsEmpty || cluster.Counts.SkippedChecks > 0 || !survivesLoss)
        {
            return;
        }

        Await("the spaces are whole", AreSpacesWhole);
        new ForwardingScenarios(cluster, random).Run(() =>
        {
            awaitMembership();
            Await("the spaces are whole after the drill", AreSpacesWhole);
        });

        var pair = VotersOfSpaces.First().Take(2).Select(node => cluster.Machines.Single(machine => machine.Node == node)).ToArray();
        if (voters.Count(voter => pair.All(machine => machine.Node != voter)) > voters.Length / 2 && random.Chance(0.5))
        {
            TryToRemove(pair);
        }
        else
        {
            Array.ForEach(pair, Replace);
        }

        Await("the spaces are whole again", AreSpacesWhole);
        awaitMembership();
    }

    private bool AreSpacesWhole() => cluster.Machines.All(machine => machine.Process is { IsReady: true })
        && cluster.Spaces.All(space => space.IsInOrder) && VotersOfSpaces.All(IsWhole);

    private bool IsWhole(NodeId[] voters) => voters.Count(cluster.QuorumGuard.HasData) >= Keva.Store.Spaces.Space.DefaultReplicas;

    // The rule "no removal takes a space's majority" checks the outcome. The healing restarts a node that ends, so pause the nodes instead.
    private void TryToRemove(SimulatedMachine[] pair)
    {
        var asked = cluster.Running.First(process => !pair.Contains(process.Machine));
        var paused = pair.Select(machine => machine.Process!).ToList();
        cluster.World.Execute(() => paused.ForEach(process => process.Host.Pause()));
        cluster.World.AdvanceBy(random.Between(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(15)));
        foreach (var machine in pair)
        {
            RemovalEnded? answer = null;
            cluster.World.Execute(() => asked.Remove(new RemoveMember(machine.Name, OnlyIfFailed: true, Force: true), end => answer = end));
            Await($"an answer to the removal of {machine.Name}", () => answer is not null || asked.IsEnded);
            cluster.Log($"{machine.Name} is removed: {answer?.Failure?.Message}");
        }

        cluster.World.Execute(() => paused.ForEach(process => process.Resume()));
    }

    private void Replace(SimulatedMachine machine)
    {
        // The main Raft group needs all its voters again before it can lose the next one.
        awaitMembership();
        cluster.World.Execute(() =>
        {
            cluster.Log($"{machine.Name} is replaced");
            cluster.Crash(machine);
            machine.Wipe();
            machine.MustJoin = true;
            cluster.Start(machine);
        });
        Await($"the new {machine.Name} is ready", () => machine.Process is { IsReady: true });
        Require(
            VotersOfSpaces.All(IsWhole),
            "a new node is ready only when the spaces are whole again",
            $"{machine.Name} is ready: {Describe()}");
        cluster.Situations.Count(Situation.NodeWithSpacesReplaced);
    }

    private string Describe() => string.Join("; ", cluster.Spaces.Select(space => space.Describe()));

    private void Await(string what, Func<bool> condition) =>
        Require(cluster.World.RunUntil(condition, MaxWait), Repairs, $"{what} within {MaxWait.TotalSeconds} s: {Describe()}");
}
