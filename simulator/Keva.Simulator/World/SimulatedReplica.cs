using System.Globalization;
using Keva.Journal.Events;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Simulator.Disks;
using Keva.Simulator.Plans;
using Keva.Simulator.Rules;
using Keva.Simulator.Situations;
using Keva.Store;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.World;

/// <summary>Watches a replica of a space, from its start until its node gives it up or its process ends.</summary>
internal sealed class SimulatedReplica : INodeObserver, ICheckedServer
{
    // The path of a replica continues with a number, a dash and its group.
    private const string PathOfReplicas = "/user/node/spaces/replica";

    private readonly SimulatedCluster cluster;
    private readonly SimulatedProcess process;
    private readonly SpaceRules rules;
    private readonly DurableLog durable;
    private readonly SimulatedCheckpointDisk checkpoint;
    private readonly bool hadRows;
    private RaftDriver? driver;
    private StateMachine? state;
    private LogIndex deletedThrough;

    public SimulatedReplica(SimulatedCluster cluster, SimulatedProcess process, GroupId group)
    {
        (this.cluster, this.process) = (cluster, process);
        Name = $"{process.Name} in group {group}";
        rules = cluster.Rules.Spaces[group];
        durable = process.Machine.DurableOf(group);
        checkpoint = process.Machine.CheckpointOf(group);
        hadRows = durable.HasRows;
        rules.OnStarted(this);
    }

    public NodeId Id => process.Id;

    public string Name { get; }

    public int Incarnation => process.Incarnation;

    public bool HasStarted => driver is not null;

    public RaftCore Core => driver!.Core;

    public HardState DurableHardState => durable.HardState;

    public LogMirror Mirror { get; } = new();

    public LogIndex CheckedCommit { get; set; }

    public ClusterConfiguration? CheckedConfiguration { get; set; }

    /// <summary>Checks a step of an actor, if the actor belongs to a replica.</summary>
    public static void CheckStep(SimulatedProcess process, string actor, object message)
    {
        if (actor.StartsWith(PathOfReplicas, StringComparison.Ordinal))
        {
            var rest = actor.AsSpan(actor.IndexOf('-', StringComparison.Ordinal) + 1);
            var end = rest.IndexOf('/') is >= 0 and var slash ? slash : rest.Length;
            process.ReplicaOf(new GroupId(uint.Parse(rest[..end], CultureInfo.InvariantCulture)))?.CheckStep(rest[end..], message);
        }
    }

    // The table says where the log of a founder begins, so that entry needs no disk.
    public bool HoldsDurably(EntryId id) =>
        id == EntryId.Zero || id == rules.Start || durable.Holds(id) || checkpoint.Metadata?.Applied.Index >= id.Index;

    public void OnConsensusStarted(RaftDriver driver)
    {
        this.driver = driver;
        cluster.Guard(CheckStart);
    }

    public void OnStateMachine(StateMachine state)
    {
        if (this.state is { AppliedIndex: 0 })
        {
            On(SpaceFaultPoint.CopyIsInstalled);
        }

        this.state = state;
    }

    public void OnSent(NodeId to, RaftMessage message)
    {
        // A peer's actor that runs late may send an acknowledgement only after this replica has deleted its log.
        if (message is AppendEntriesAccepted accepted && deletedThrough > LogIndex.Zero && accepted.MatchIndex <= deletedThrough)
        {
            return;
        }

        // A replica that is no longer wanted reports its condition only to learn whether it is a member. The term promises nothing there.
        if (driver is not null && message is not ConditionReport)
        {
            rules.Raft.OnSent(this, to, message);
        }
    }

    public void OnJournalWrite(EventWrite write)
    {
        foreach (var deletion in write.Events.Where(DurableLog.Forgets))
        {
            rules.OnLogDeleted(Id, deletedThrough = new LogIndex(deletion.LastIndex));
            On(rules.IsDropped ? SpaceFaultPoint.DroppedReplicaLeaves : SpaceFaultPoint.LogIsBeingDeleted);
        }
    }

    private void CheckStart()
    {
        Require(
            Core.HardState == durable.HardState || (Core.Term > durable.HardState.Term && Core.Term == Core.Log.Start.Term),
            "term and vote survive a restart",
            $"{Name} begins with {Core.HardState}, but has {durable.HardState} on disk");
        if (durable.Forgotten is { } last)
        {
            // Few runs bring a lagging candidate to an empty replica at the right time. So ask the log how it would answer one.
            Require(
                !Core.Log.IsCoveredBy(last with { Index = last.Index.Previous() }),
                "a replica that returns votes only for logs as complete as the one it deleted",
                $"{Name} has deleted a log up to {last}, and would vote for a candidate without that entry");
            On(SpaceFaultPoint.ReplicaReturns);
        }
    }

    private void CheckStep(ReadOnlySpan<char> child, object message)
    {
        switch (child)
        {
            case "/raft" when driver is not null:
                var expired = rules.ExpiredAfterEnd;
                rules.Check(this);
                if (rules.ExpiredAfterEnd > expired)
                {
                    cluster.Situations.Count(Situation.KeyExpiredInEndedSpace);
                }

                break;
            case "/store" when state is not null:
                rules.CheckState(Name, state);
                break;
            case "/gateway" when message is GroupFounded:
                Require(!hadRows, "a node founds a group only once", $"{Name} is a founder, although its journal has rows of the group");
                On(SpaceFaultPoint.FounderStarts);
                break;
            case "" when message is WritesPersisted { Sequence: ForgetLog.Sequence } && !rules.IsDropped:
                On(SpaceFaultPoint.LogIsDeleted);
                break;
        }
    }

    private void On(SpaceFaultPoint point) => cluster.SpaceFaults?.On(point, process);
}
