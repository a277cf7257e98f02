using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Raft.Roles;
using Keva.Simulator.Faults;
using Keva.Simulator.Losses;
using Keva.Simulator.Plans;
using Keva.Simulator.World;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Stalls;

/// <summary>
/// Clients write to the main group and to a space. First all machines get the same fault, and no leader may move. Then single leaders get a
/// fault, and the other nodes must serve while that fault lasts.
/// </summary>
internal sealed class StallRun(SimulatedCluster cluster, StallPlan plan, SeededRandom random)
{
    private const string Prefix = "space/";
    private const string Progress = "a healthy majority makes progress";

    private static readonly byte[][] Keys = [Encoding.UTF8.GetBytes("key"), Encoding.UTF8.GetBytes(Prefix + "key")];
    private static readonly byte[] LargeValue = new byte[2_000];
    private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(400);

    // Longer than the balancing of leaders waits.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(15);

    private readonly OperatorTerminal terminal = new(cluster);
    private readonly PartialFaults faults = new(cluster, random.Fork());
    private SimulatedProcess? withoutClients;

    private GroupId[] Groups => [GroupId.Zero, new(cluster.Rules.Spaces.Table.Named(Prefix)!.Group)];

    private long Terms => Groups.Sum(group => cluster.Running.Max(process => CoreOf(process, group)?.Term.Value ?? 0));

    public void Run()
    {
        var nodes = new SingleNodeFaults(cluster, terminal, random);
        cluster.Network.LoseNoFirstMessage();
        nodes.StartAll();
        terminal.Await("all nodes are ready", nodes.AreAllReady);
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(2));
        terminal.Change(nodes.AnyNode, "create a space", services => services.Layouts.MoveIntoSpaceAsync(Prefix, Space.DefaultReplicas));
        terminal.Await("the space exists", () => cluster.Rules.Spaces.Table.Named(Prefix) is not null && cluster.Rules.Spaces.IsMoveOver);
        cluster.World.AdvanceBy(plan.HasZones ? 2 * SettleTime : SettleTime);
        CheckZones();
        cluster.After(TimeSpan.Zero, KeepWriting);
        CheckSharedFault();
        foreach (var fault in plan.Faults)
        {
            terminal.Await("all nodes are ready", () => nodes.AreAllReady() && Groups.All(group => LeaderOf(group) is not null));
            CheckFaultOf(LeaderOf(random.Pick(Groups))!, fault);
        }
    }

    private void CheckZones()
    {
        var near = cluster.Running.Where(process => plan.ZoneOf(process.Machine) == StallPlan.LeaderZone).ToList();
        foreach (var group in Groups.Where(group => near.Exists(process => CoreOf(process, group) is not null)))
        {
            Require(near.Contains(LeaderOf(group)!), "leaders are in their zones", $"{LeaderOf(group)} leads group {group}");
        }
    }

    private void CheckSharedFault()
    {
        var before = Terms;
        faults.Begin(plan.Shared, [.. cluster.Running]);

        // After ten seconds, a stalled connection is closed, which may cause an ordinary election.
        Watch(TimeSpan.FromSeconds(plan.Shared == PartialFault.SlowDisk ? 35 : 9.5));
        faults.End();
        Watch(TimeSpan.FromSeconds(5));

        void Watch(TimeSpan time)
        {
            cluster.World.AdvanceBy(time);
            var blamed = cluster.Running.FirstOrDefault(process => process.Fitness.Of(process.Id).Handicap > Handicap.OtherZone);
            Require(Terms == before && blamed is null, "no false alarm", $"{plan.Shared}: {Terms - before} elections; blamed: {blamed}");
        }
    }

    private void CheckFaultOf(SimulatedProcess victim, PartialFault fault)
    {
        // Without clients of its own, a leader with narrow links has no entries that wait. Only its followers notice the fault.
        withoutClients = random.Chance(0.5) ? victim : null;
        faults.Begin(fault, victim);
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(fault == PartialFault.SlowDisk ? 32 : 10));
        var handicap = HandicapFor(fault);
        foreach (var group in Groups.Where(_ => handicap is not null))
        {
            Require(LeaderOf(group) is { } leader && leader != victim, Progress, $"{fault} on {victim}: group {group} has no new leader");
        }

        Require(handicap != Handicap.Stuck || !victim.IsReady, "a stuck node is not ready", $"{victim} is ready despite {fault}");
        foreach (var node in cluster.Running.Where(process => process != victim))
        {
            CheckDiagnosis(node, victim, handicap);
            Array.ForEach(Keys, key => CheckWrite(node, key));
        }

        faults.End();
        cluster.World.AdvanceBy(SettleTime);
        var isBack = handicap is not null && Groups.Any(group => LeaderOf(group) == victim);
        Require(!isBack, "leaders return only after minutes", $"{victim} leads again after {fault}");
    }

    private static void CheckDiagnosis(SimulatedProcess node, SimulatedProcess victim, Handicap? expected)
    {
        foreach (var member in node.Views.Current.Members)
        {
            var isTrue = member.Id == victim.Id
                ? expected is null || member.Standing == MemberStanding.Silent || member.Fitness.Handicap == expected
                : member is { Fitness.Fault: null, Standing: not MemberStanding.DiskStalls };
            Require(isTrue, "status names the true cause", $"{node} says of {member.Name}: {member.Standing}, {member.Fitness.Label}");
        }

        var groups = node.Views.Evaluate().Spaces.Select(space => space.Replicas).Append(node.Views.Current.Health);
        var reliesOnVictim = expected >= Handicap.SlowDisk && groups.Any(group => group.Voters == 3
            && group.Members.Any(member => member.Id == victim.Id) && (group.Spare > 0 || group.MayStop.Any(one => one.Id != victim.Id)));
        Require(!reliesOnVictim, "advice does no harm", $"{node} would let a healthy voter stop beside {victim}");
    }

    private void CheckWrite(SimulatedProcess node, byte[] key)
    {
        var outcomes = new List<WriteOutcome>();
        cluster.World.Execute(() => Write(node, key, outcomes.Add));
        terminal.Await($"{node} answers", () => outcomes.Count > 0);
        Require(outcomes[0].Error is null, Progress, $"{node} cannot write {Encoding.UTF8.GetString(key)}: {outcomes[0].Error}");
    }

    private void KeepWriting()
    {
        var node = random.Pick(cluster.Running.Where(process => process != withoutClients).ToArray());
        Array.ForEach(Keys, key => Write(node, key, static _ => { }));
        cluster.After(WriteInterval, KeepWriting);
    }

    private static void Write(SimulatedProcess node, byte[] key, Action<WriteOutcome> onAnswer) =>
        node.TryCall(async store => await store.SetAsync(key, LargeValue, WriteRouting.Forward), onAnswer);

    private SimulatedProcess? LeaderOf(GroupId group) =>
        cluster.Running.FirstOrDefault(process => CoreOf(process, group)?.Role == RoleKind.Leader);

    private static RaftCore? CoreOf(SimulatedProcess process, GroupId group) =>
        group == GroupId.Zero ? process.Core : process.ReplicaOf(group)?.Core;

    /// <summary>Null if Raft copes with the fault by itself.</summary>
    private static Handicap? HandicapFor(PartialFault fault) => fault switch
    {
        PartialFault.NarrowLinks => Handicap.LinksStall,
        PartialFault.StuckStore or PartialFault.StuckGateway => Handicap.Stuck,
        PartialFault.SlowDisk => Handicap.SlowDisk,
        PartialFault.StepDown => Handicap.SteppedDown,
        _ => null,
    };
}
