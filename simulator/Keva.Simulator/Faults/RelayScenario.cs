using Keva.Node.Transport.Links;
using Keva.Simulator.Network;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Faults;

/// <summary>In a healthy cluster, a follower pauses. Then its link to the leader fails and heals twice.</summary>
internal sealed class RelayScenario(SimulatedCluster cluster, SeededRandom random)
{
    // Enough for the first return to the direct link, but not for the second.
    private static readonly TimeSpan HealedTime = TimeSpan.FromSeconds(8);

    private List<SimulatedRoute> Routes => cluster.Network.Routes;

    private int Relayed => Routes.Count(route => !route.Policy.Relay.IsNone);

    /// <param name="write">Writes through a machine, and fails if the cluster does not serve the write.</param>
    public void Run(Action<SimulatedMachine> write)
    {
        if (cluster.Running.FirstOrDefault(process => process.IsLeader)?.Machine is not { } leader)
        {
            return;
        }

        var follower = random.Pick(cluster.Running.Where(process => process.Machine != leader).ToArray());
        Routes.AddRange([new(cluster.Network, leader, follower.Machine), new(cluster.Network, follower.Machine, leader)]);
        cluster.After(TimeSpan.Zero, Tick);

        cluster.Log($"{follower} pauses, and then its link to {leader.Name} flaps");
        cluster.World.Execute(follower.Host.Pause);
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(2));
        cluster.World.Execute(follower.Resume);
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(1));
        Require(Relayed == 0, "a pause causes no relay", $"{follower} is reached through a relay");

        CutAndHeal(write);
        Require(Relayed == 0, "lanes return to a healed link", $"{follower} is still reached through a relay");
        CutAndHeal(write);
        Require(Relayed == Routes.Count, "lanes avoid a flapping link", $"the lanes of {follower} have returned as fast as before");
        Routes.Clear();
    }

    private void CutAndHeal(Action<SimulatedMachine> write)
    {
        var cut = Routes[random.Below(Routes.Count)];
        cluster.Network.Cut(cut.From, cut.To);
        var isMasked = cluster.World.RunUntil(() => Relayed == Routes.Count, TimeSpan.FromSeconds(3));
        Require(isMasked, "a relay masks a cut link", $"{cut.From.Name} does not reach {cut.To.Name}");
        Routes.ForEach(route => write(route.From));
        cluster.World.Execute(cluster.Network.Restore);
        cluster.World.AdvanceBy(HealedTime);
    }

    private void Tick()
    {
        if (Routes.Count > 0)
        {
            Routes.ForEach(route => route.Tick());
            cluster.After(RoutePolicy.TickInterval, Tick);
        }
    }
}
