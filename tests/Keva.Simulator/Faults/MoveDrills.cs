using Keva.Raft;
using Keva.Raft.Roles;
using Keva.Simulator.Plans;
using Keva.Simulator.World;

namespace Keva.Simulator.Faults;

/// <summary>
/// After the healing, runs one more move with a fault that must hit an exact step, and after which nothing else may happen. Random faults
/// seldom manage that.
/// </summary>
internal sealed class MoveDrills(SimulatedCluster cluster, MoveOperator admin, Dice dice)
{
    // A request of the operator may be refused, or move nothing.
    private const int MostRequests = 3;

    // The mover gives a slice more time after each failure. Only then may an election end before the mover gives up.
    private const int MostPauses = 3;

    private Action<MoveMoment>? trap;
    private int strikes;

    public void On(MoveMoment moment)
    {
        if (trap is { } armed)
        {
            cluster.After(TimeSpan.Zero, () => armed(moment));
        }
    }

    /// <param name="awaitMove">Runs the cluster until the condition holds and the move is over.</param>
    public void RunOne(Action<Func<bool>> awaitMove)
    {
        trap = dice.Chance(0.5) ? CrashMoverAtLastSwitch : PauseNewLeaderBeforeInstall;
        for (var request = 0; request < MostRequests && strikes == 0; request++)
        {
            var isAnswered = false;
            cluster.World.Execute(() => admin.Ask(() => isAnswered = true));
            awaitMove(() => isAnswered || strikes > 0);
        }

        trap = null;
    }

    // No later slice brings the groups a newer layout, so they must open the keys by themselves.
    private void CrashMoverAtLastSwitch(MoveMoment moment)
    {
        if (moment == MoveMoment.SliceIsSwitched && cluster.Rules.Spaces.Table.Layout?.Pending.Any() == false
            && cluster.Running.FirstOrDefault(process => process.IsLeader) is { } mover)
        {
            strikes++;
            cluster.Note($"drill: {mover} crashes at the last switch");
            cluster.Crash(mover.Machine);
        }
    }

    // The install goes to the paused leader, and fails when the group has elected another one.
    private void PauseNewLeaderBeforeInstall(MoveMoment moment)
    {
        var table = cluster.Rules.Spaces.Table;
        if (moment != MoveMoment.SliceIsRead || strikes == MostPauses || table.Layout?.Slice is not { } slice
            || cluster.Running.Any(process => process.Host.IsPaused))
        {
            return;
        }

        var groups = table.All.Where(space => slice.To.Groups.Contains(space.Name, StringComparer.Ordinal));
        if (cluster.Running.FirstOrDefault(process => !process.IsLeader && groups.Any(space => Leads(process, space.Group))) is { } leader)
        {
            strikes++;
            cluster.Note($"drill: {leader} pauses before an install");
            leader.Host.Pause();
            cluster.After(2 * cluster.Plan.LongestElectionTimeout, () =>
            {
                if (!leader.IsEnded)
                {
                    leader.Resume();
                }
            });
        }
    }

    private static bool Leads(SimulatedProcess process, uint group) =>
        process.ReplicaOf(new GroupId(group)) is { HasStarted: true, Core.Role: RoleKind.Leader };
}
