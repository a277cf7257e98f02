using Keva.Linearizability;
using Keva.Node.Placement.Replicas;
using Keva.Simulator.Situations;
using Keva.Simulator.Workload;
using Keva.Simulator.World;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Faults;

/// <summary>In a healthy cluster, a member of a space hangs, and a replica moves, while a node must forward writes.</summary>
internal sealed class ForwardingScenarios(SimulatedCluster cluster, SeededRandom random)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly SpaceClients clients = cluster.Spaces.FirstOrDefault(one => one.Space is not null, cluster.Spaces[0]);

    /// <param name="awaitOrder">Waits until all nodes are members, and all spaces are whole.</param>
    public void Run(Action awaitOrder)
    {
        // Nobody repeats a forwarded write, so a lost message would cause a timeout.
        cluster.Network.LoseNoFirstMessage();
        if (Choose() is var (_, member, guest))
        {
            Pause(member, guest);
            awaitOrder();
        }

        // Some plans have a timeout that is shorter than a handover.
        var plan = cluster.Plan;
        if (plan.Settings.Http.RequestTimeout >= (2 * plan.MaxElectionTimeout) + (20 * plan.Disk.MaximumSync)
            && Choose() is var (space, giver, taker))
        {
            Move(space, giver, taker);
            awaitOrder();
        }
    }

    /// <summary>Returns a member of the space, most often its leader, and a node without a replica; null if there is none.</summary>
    private (Space Space, SimulatedProcess Member, SimulatedProcess Guest)? Choose()
    {
        if (clients.Space is not { } space
            || cluster.Running.FirstOrDefault(process => process.Spaces.Find(space)?.Replica is null) is not { } guest)
        {
            return null;
        }

        RetryUntilDone(guest, OperationKind.Set);
        var members = cluster.Running.Where(process => process.Spaces.Find(space)?.Replica is not null).ToArray();
        return clients.IsInOrder && members.FirstOrDefault(one => one.Spaces.Find(space)!.Views.Current.Leader == one.Id) is { } leader
            ? (space, random.Pick([leader, random.Pick(members)]), guest)
            : null;
    }

    private void Pause(SimulatedProcess member, SimulatedProcess guest)
    {
        cluster.Log($"{member} hangs while {guest} writes to the space");
        cluster.World.Execute(member.Host.Pause);
        Ask(guest, OperationKind.Set);
        var newer = RetryUntilDone(guest, OperationKind.Set);
        cluster.World.Execute(member.Resume);
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(2));
        var read = RetryUntilDone(guest, OperationKind.Read);
        Require(read == newer, "a write does not return after its timeout", $"{guest} wrote {newer} last, but the key has {read}");
        cluster.Situations.Count(Situation.ForwardedPastHungMember);
    }

    private void Move(Space space, SimulatedProcess giver, SimulatedProcess taker)
    {
        cluster.Log($"{giver} gives its replica to {taker} while it writes to the space");
        var move = SpaceChanges.Move(space, SpacePlacement.Move(giver.Views.Current, space, giver.Id, taker.Id));
        cluster.World.Execute(() => giver.WriteToGroupZero(move));
        for (var end = cluster.World.Now + TimeSpan.FromSeconds(5); cluster.World.Now < end;)
        {
            // A follower that gets a snapshot cannot tell the outcome of its write, but it says so at once.
            var began = cluster.World.Now;
            Require(
                Ask(giver, OperationKind.Set) != Answer.None || cluster.World.Now - began < cluster.Plan.Settings.Http.RequestTimeout,
                "a move loses no answer",
                $"a write through {giver} has timed out: {clients.Describe()}");
            cluster.World.AdvanceBy(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(50)));
        }

        cluster.Situations.Count(Situation.ForwardedDuringMove);
    }

    /// <summary>Repeats a request until it succeeds. Returns the value that it has written or read.</summary>
    private long? RetryUntilDone(SimulatedProcess process, OperationKind kind)
    {
        var deadline = cluster.World.Now + Timeout;
        while (Ask(process, kind) != Answer.Done)
        {
            Require(cluster.World.Now < deadline, "a space serves through every node", $"not through {process}: {clients.Describe()}");
            cluster.World.AdvanceBy(TimeSpan.FromMilliseconds(50));
        }

        return clients.Requests.LastDone!.Value;
    }

    private Answer? Ask(SimulatedProcess process, OperationKind kind)
    {
        Answer? answer = null;
        cluster.World.Execute(() => clients.Requests.Ask(0, process.Machine, kind, 0, result => answer = result));
        cluster.World.RunUntil(() => answer is not null, Timeout);
        return answer;
    }
}
