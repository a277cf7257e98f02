using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Simulator.Rules;
using Keva.Store.Spaces;

namespace Keva.Simulator.World;

/// <summary>The condition of the Raft group of a space or a part.</summary>
internal sealed class SpaceHealth(SimulatedCluster cluster, Space space)
{
    /// <summary>
    /// Whether a majority of the space's voters still have their data. If so, the space must answer its clients after the healing. The
    /// <see cref="QuorumGuard"/> spares these voters, but a space may be founded on nodes whose loss nobody has noticed yet.
    /// </summary>
    public bool HasMajority => new[] { cluster.Rules.Spaces[new GroupId(space.Group)].Voters, LatestConfiguration }.All(configuration =>
        new[] { configuration?.Voters ?? [], configuration?.OutgoingVoters ?? [] }.All(set => set.IsEmpty || HaveMajority([.. set])));

    private ClusterConfiguration? LatestConfiguration => cluster.Running
        .Select(process => process.ReplicaOf(new GroupId(space.Group)))
        .Where(replica => replica is { HasStarted: true })
        .Select(replica => replica!.Core)
        .MaxBy(core => (core.Log.IdAt(core.Log.LastIndex).Term, core.Log.LastIndex))?.Configuration;

    /// <summary>What the table of spaces wants, and the state of each replica.</summary>
    public string Describe() => $"for {space.Name}, the table wants {ConfigurationRules.Describe(SpaceMembers.Wanted(space))}; "
        + string.Join("; ", cluster.Running.Select(process =>
            process.Spaces.Find(space) is not null && process.ReplicaOf(new GroupId(space.Group)) is { HasStarted: true, Core: var core }
                ? $"{process} of {process.Id}: {core.Role} of term {core.Term}, log to {core.Log.LastEntry}, "
                    + $"commit {core.Log.CommitIndex}, uses {ConfigurationRules.Describe(core.Configuration)}"
                : $"{process} of {process.Id} has no replica"));

    private bool HaveMajority(NodeId[] voters) =>
        voters.Count(voter => cluster.Machines.Any(machine => machine.Node == voter)) > voters.Length / 2;
}
