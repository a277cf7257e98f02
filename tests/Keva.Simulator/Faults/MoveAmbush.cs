using Keva.Simulator.Plans;
using Keva.Simulator.Situations;
using Keva.Simulator.World;

namespace Keva.Simulator.Faults;

/// <summary>
/// Disturbs a move right after one of its steps. The mover or the leader that has committed the step crashes or hangs, or the operator
/// asks for something else.
/// </summary>
/// <param name="changePlan">Makes the operator send a request at once.</param>
internal sealed class MoveAmbush(SimulatedCluster cluster, MovePlan plan, Dice dice, Action changePlan)
{
    // Slices have many steps. With this limit, the move also gets to its later slices.
    private const int MostAtMoment = 2;

    private readonly int[] ambushes = new int[Enum.GetValues<MoveMoment>().Length];

    /// <param name="moment">What has just happened.</param>
    /// <param name="leader">The process that has committed the step.</param>
    public void On(MoveMoment moment, SimulatedProcess leader)
    {
        cluster.Note($"{leader}: {moment}");
        if (moment is MoveMoment.SliceIsSwitched or MoveMoment.SliceIsReopened)
        {
            cluster.Situations.Count(moment == MoveMoment.SliceIsSwitched ? Situation.SliceSwitched : Situation.SliceReopened);
        }

        if (cluster.IsHealed || ambushes[(int)moment] == MostAtMoment || !dice.Chance(plan.AmbushRate))
        {
            return;
        }

        ambushes[(int)moment]++;
        var victim = dice.Chance(0.5) ? leader : cluster.Running.FirstOrDefault(process => process.IsLeader, leader);
        cluster.After(TimeSpan.Zero, () =>
        {
            if (!cluster.IsHealed && !victim.IsEnded)
            {
                Strike(moment, victim);
            }
        });
    }

    private void Strike(MoveMoment moment, SimulatedProcess victim)
    {
        cluster.Note($"{victim} is ambushed: {moment}");
        var downtime = dice.Spread(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(6));
        switch (dice.Below(5))
        {
            case 0:
                changePlan();
                break;
            case 1:
                // Another node takes over, and then both movers run.
                victim.Host.Pause();
                cluster.After(cluster.Plan.LongestElectionTimeout + downtime, () => UnlessHealed(() =>
                {
                    if (!victim.IsEnded)
                    {
                        victim.Resume();
                    }
                }));
                break;
            default:
                cluster.Situations.Count(Enum.Parse<Situation>($"CrashAs{moment}"));
                cluster.Crash(victim.Machine);
                cluster.After(downtime, () => UnlessHealed(() => cluster.Start(victim.Machine)));
                break;
        }
    }

    // The healing starts and resumes all nodes.
    private void UnlessHealed(Action action)
    {
        if (!cluster.IsHealed)
        {
            action();
        }
    }
}
