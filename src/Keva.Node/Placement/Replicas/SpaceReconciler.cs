using System.Text;
using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>
/// Makes a space's Raft group match the table of spaces, which the cluster's main Raft group (group 0) stores. If this replica leads, it
/// changes the group's members. When the space is deleted, the leader also ends the group. If the table no longer assigns a replica to this
/// node, the replica finds out whether it may delete itself. The replica's actor owns this object and passes the relevant messages on to
/// it.
/// </summary>
/// <remarks>
/// Two reads make the <see cref="PossibleVoters"/> true. Before a leader first changes the members in its term, it reads the space's record
/// linearizably. Before it settles a target, it confirms that it still leads. So every later leader knows that target, and follows no
/// earlier one.
/// </remarks>
/// <param name="setup">What all replicas have in common.</param>
/// <param name="first">The space's record in the table of spaces when the replica starts.</param>
/// <param name="views">The members of the space's group, as this node sees them.</param>
/// <param name="gateway">The gateway of the replica.</param>
/// <param name="owner">The replica's actor.</param>
internal sealed class SpaceReconciler(
    SpaceReplicaSetup setup, SpaceChanged first, ClusterViewHolder views, IActorRef gateway, IActorRef owner)
{
    /// <summary>
    /// After the table has changed, the leader waits for this many calls of <see cref="Tick"/> before it removes a member. The delay gives
    /// the node that loses its replica time to stop sending client requests to that replica.
    /// </summary>
    private const int TicksBeforeRemoval = 3;

    /// <summary>
    /// The leadership goes to the preferred member only after that member has been healthy for this many calls of <see cref="Tick"/> in a
    /// row.
    /// </summary>
    private const int TicksBeforeHandover = 20;

    private readonly NodeId self = setup.Identity.Self;
    private SpaceChanged seen = first;
    private ConfigurationInForce inForce = new(ClusterConfiguration.Empty, IsCommitted: false);
    private bool isOut;
    private bool isWaiting;
    private int ticksSinceChange;
    private int healthyTicks;

    // The members that this node has removed since it last became leader.
    private readonly HashSet<NodeId> removed = [];

    // The revision of the space's record, from a linearizable read while this node led in that term.
    private (Term Term, long Revision) latestTarget;

    public Space Space => seen.Space;

    /// <summary>The space's name in log lines.</summary>
    public string Name => Encoding.UTF8.GetString(Space.Prefix.Span);

    /// <summary>The replica's consensus actor; <c>ActorRefs.Nobody</c> until that actor has started.</summary>
    public IActorRef Consensus { get; set; } = ActorRefs.Nobody;

    /// <summary>
    /// Whether the replica can be deleted: the table no longer assigns it to this node, and the Raft group has removed this node. The table
    /// alone proves nothing, because this node may have an outdated table.
    /// </summary>
    public bool MayLeave => isOut && !IsWanted;

    /// <summary>Whether the table of spaces assigns a replica to this node.</summary>
    public bool IsWanted => SpaceMembers.Wanted(Space).IsVoter(self);

    public void OnSpace(SpaceChanged message)
    {
        ticksSinceChange = message.Space.RecordRevision == Space.RecordRevision ? ticksSinceChange : 0;
        seen = message;
    }

    public void OnConfiguration(ConfigurationInForce message)
    {
        inForce = message;
        isOut = message is { IsCommitted: true, Configuration: { IsJoint: false, Members.IsEmpty: false } }
            && message.Configuration.Find(self) is null;
    }

    /// <summary>Called when the space's leader says that this node is not a member.</summary>
    public void OnMembershipEnded() => isOut = true;

    /// <summary>
    /// The periodic check. A leader starts the next action that <see cref="SpaceReconfiguration"/> chooses. If the table of spaces no
    /// longer assigns a replica to this node, the replica asks whether the Raft group has removed it.
    /// </summary>
    /// <param name="own">The table in the replica's own state.</param>
    public void Tick(SpaceTable own)
    {
        ticksSinceChange++;
        var view = views.Current;
        if (view.Leader == self)
        {
            OpenSlice(own);
            CheckLayout(own);
            Reconcile(view.Term);
            return;
        }

        removed.Clear();
        if (!IsWanted)
        {
            // The group may have removed this node while the node was down. To find out, send a ConditionReport to all wanted members. If
            // this node was removed, the leader answers that the node is not a member.
            foreach (var member in SpaceMembers.Wanted(Space).Voters)
            {
                Consensus.Tell(new SendToPeer(
                    member, new GroupId(Space.Group), new ConditionReport(views.Current.Term, JournalCondition.TakesWrites, [])));
            }
        }
    }

    /// <summary>Handles the outcome of a write to the space's own group or to group 0.</summary>
    public void OnWritten(IActorRef writer, WriteOutcome outcome, SpaceTable own)
    {
        isWaiting = false;
        if (writer.Equals(gateway) && outcome.Error is null && Space.IsEnding)
        {
            WriteToCluster(DropAfter(outcome.Revision, own));
        }
    }

    public void OnTargetRead(TargetRead message)
    {
        isWaiting = false;
        if (message.Outcome is { Error: null, Found: true } && LeadsIn(message.Term))
        {
            latestTarget = (message.Term, message.Outcome.ModRevision);
            Reconcile(message.Term);
        }
    }

    public void OnLeadershipRead(LeadershipRead message)
    {
        isWaiting = false;
        var isUnchanged = message.RecordRevision == Space.RecordRevision && SpaceReconfiguration.Next(LeaderState()) is SpaceAction.Settle;
        if (message.Outcome.Error is null && LeadsIn(message.Term) && isUnchanged)
        {
            WriteToCluster(SpaceChanges.Settle(Space));
        }
    }

    /// <summary>A layout that the cluster has forgotten would keep keys of this space closed for ever.</summary>
    public void OnLayoutRead(LayoutRead message)
    {
        isWaiting = false;
        if (message.Outcome is { Error: null, Found: false })
        {
            var isUnchanged = Condition.RevisionIs(SystemKeys.Layout, message.OwnRevision);
            WriteAndForget(new Transaction([isUnchanged], [TransactionStep.Delete(SystemKeys.Layout)], []));
        }
    }

    private Transaction DropAfter(long end, SpaceTable own)
    {
        // Keys leave a group only after it has closed them with a layout.
        var isEmptied = !setup.Directory.Table.Layout.Groups.Contains(Name, StringComparer.Ordinal);
        return SpaceChanges.Drop(Space, end, isEmptied ? own.LayoutRevision : null);
    }

    // The next check repeats the write if it has failed.
    private void WriteAndForget(Transaction change) => gateway.Tell(
        new ClientWrite(change, WriteRouting.Forward), new ReplyRef(((IInternalActorRef)gateway).Provider, static _ => { }));

    /// <summary>
    /// The mover may have died before it reported to this group how the slice has ended. The slice would then stay closed. And a group that
    /// was rebuilt during a recovery may have missed changes of its keys.
    /// </summary>
    private void OpenSlice(SpaceTable own)
    {
        var latest = setup.Directory.Table.Layout;
        if (own.IsEmpty && GroupsWithoutLayout.LayoutToCopy(own) is { } old && !latest.IsInDoubt && latest.Number > old.Number
            && (old.Slice is not null || old.IsInDoubt
                || old.RangesChangedBy(latest, Name).Concat(latest.RangesChangedBy(old, Name)).Any()))
        {
            WriteAndForget(new LayoutChange.Adopt(Name, latest).ToTransaction());
        }
    }

    private void CheckLayout(SpaceTable own)
    {
        if (!isWaiting && own.IsEmpty && GroupsWithoutLayout.HasForgottenLayoutOf(setup.Directory.Table, own))
        {
            Read(setup.Cluster, SystemKeys.Layout, outcome => new LayoutRead(own.LayoutRevision, outcome));
        }
    }

    private SpaceLeaderState LeaderState() => new(self, Space, inForce.Configuration, inForce.IsCommitted, Serves, seen.PreferredLeader)
    {
        Removed = removed,
        HasConfiguration = member => views.Current.FindMember(member)?.HasConfiguration == true,
        IsLastResort = member => views.Current.FindMember(member)?.IsLastResort == true,
    };

    private bool LeadsIn(Term term) => views.Current is var view && view.Leader == self && view.Term == term;

    private void Reconcile(Term term)
    {
        var action = isWaiting ? null : SpaceReconfiguration.Next(LeaderState());
        healthyTicks = action is SpaceAction.TransferLeader && Space.IsSettled ? healthyTicks + 1 : 0;
        switch (action)
        {
            case SpaceAction.Change when latestTarget.Term != term:
                Read(setup.Cluster, SystemKeys.Space(Space.Prefix.Span), outcome => new TargetRead(term, outcome));
                break;
            case SpaceAction.Change when Space.RecordRevision < latestTarget.Revision:
                break;
            case SpaceAction.Change { To: var change } when change.Remove.IsEmpty || ticksSinceChange >= TicksBeforeRemoval:
                removed.UnionWith(change.Remove);
                Consensus.Tell(new BeginChange(term, inForce.Configuration, change));
                break;
            case SpaceAction.TransferLeader { Target: var target } when !Space.IsSettled || healthyTicks >= TicksBeforeHandover:
                healthyTicks = 0;
                Consensus.Tell(new TransferLeadership(target));
                break;
            case SpaceAction.Settle:
                var revision = Space.RecordRevision;
                Read(gateway, SystemKeys.Layout, outcome => new LeadershipRead(term, revision, outcome));
                break;
            case SpaceAction.End:
                isWaiting = true;
                gateway.Tell(new ClientWrite(SpaceChanges.End(Space), WriteRouting.Forward));
                break;
        }
    }

    private void Read(IActorRef group, ReadOnlyMemory<byte> key, Func<ReadOutcome, object> toMessage)
    {
        isWaiting = true;
        group.Tell(
            new ClientRead(key, ReadConsistency.Linearizable),
            new ReplyRef(((IInternalActorRef)owner).Provider, outcome => owner.Tell(toMessage((ReadOutcome)outcome), ActorRefs.NoSender)));
    }

    private void WriteToCluster(Transaction change)
    {
        isWaiting = true;
        setup.Cluster.Tell(new ClientWrite(change, WriteRouting.Forward));
    }

    private bool Serves(NodeId member) => views.Current.Members.Any(known => known.Id == member && known.Standing == MemberStanding.Serves);
}
