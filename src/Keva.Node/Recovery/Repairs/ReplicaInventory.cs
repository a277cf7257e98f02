using Keva.Api;
using Keva.Node.Base.Network;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Recovery.Replicas;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Repairs;

/// <summary>Describes this running node's replica of each Raft group, so that a repair can be planned.</summary>
/// <param name="cluster">Group 0.</param>
/// <param name="store">The statistics of group 0.</param>
/// <param name="newestAt">An upper bound on the time of the last write to group 0 on this node; null if unknown.</param>
internal sealed class ReplicaInventory(
    IKeyStore cluster,
    ClusterViewHolder views,
    SpaceDirectory directory,
    ReplicaSurvey survey,
    DormantReplicas dormant,
    StoreStatistics store,
    Func<DateTimeOffset?> newestAt)
{
    private int isReadingDisk;

    public static LogEntryModel ModelOf(EntryId entry) => new(entry.Term.Value, entry.Index.Value);

    public static ReplicaModel ModelOf(Space space, StoredGroup stored, DateTimeOffset? lastWrite) => new(
        ModelOf(stored.Server.Log.LastEntry),
        VoterSetsOf(stored.Configuration.Voters, stored.Configuration.OutgoingVoters),
        Leader: null,
        stored.State.Count,
        Revision: null,
        lastWrite,
        Encode(stored.State.Spaces.OwnLayout(space)));

    public static byte[]? Encode(Layout? layout) => layout is null ? null : LayoutCodec.Encode(RaftGroup.MainName, layout);

    /// <param name="isMember">Whether a node is a member of the cluster.</param>
    public static string? RefillOf(Space space, SpaceTable table, Func<NodeId, bool> isMember) => table.RefillOf(space) switch
    {
        null => null,
        { Origin: not null } refill when isMember(new NodeId(refill.Node)) => StoredGroupModel.IsRebuilt,
        _ => StoredGroupModel.Waits,
    };

    public static IReadOnlyList<IReadOnlyList<string>> VoterSetsOf(IEnumerable<NodeId> voters, IEnumerable<NodeId> outgoing) =>
        [.. new[] { voters, outgoing }.Select(set => set.Select(id => id.ToString()).ToArray()).Where(set => set.Length > 0)];

    public async Task<(ReplicasModel? Replicas, KevaFailure? Failure)> DescribeAsync()
    {
        if (!await survey.AwaitOwnDataAsync())
        {
            return (null, new KevaFailure(KevaError.NotReady, "This node is still loading its data; try again."));
        }

        // A node that has a leader, and has caught up with it, runs all replicas that a repair can use.
        var readsDisk = views.Statistics is not null && (views.Current.Leader.IsNone || !views.WasReady);

        // Reading a replica takes as much memory as running it, so only one request reads at a time.
        if (readsDisk && Interlocked.Exchange(ref isReadingDisk, 1) == 1)
        {
            return (null, new KevaFailure(KevaError.NotReady, "This node is reading its replicas for another request; try again."));
        }

        try
        {
            return (await DescribeAllAsync(readsDisk), null);
        }
        catch (ClusterRecoveryException exception)
        {
            return (null, new KevaFailure(KevaError.NotReady, $"This node cannot describe its replicas now: {exception.Message}"));
        }
        finally
        {
            if (readsDisk)
            {
                Volatile.Write(ref isReadingDisk, 0);
            }
        }
    }

    /// <summary>Describes only the members and the log of group 0, and reads nothing from the disk.</summary>
    public ReplicasModel DescribeMainGroup()
    {
        var view = views.Current;
        StoredGroupModel[] groups = [new(RaftGroup.MainName, 0, Refill: null, DescribeMain(view, layout: null))];
        return new ReplicasModel(view.SelfName, view.Self.ToString(), view.ClusterId, MembersOf(view), groups)
        {
            Quarantine = view.Quarantine?.Name,
        };
    }

    /// <summary>The table of spaces after all entries of this node's log; null if the log cannot be read now.</summary>
    public async Task<GroupTable?> CopyTableAsync()
    {
        try
        {
            var main = await dormant.CopyMainAsync();
            return GroupTable.Of(main, await FormerClusters.ReadAsync(cluster), views.Current.CommandVersion);
        }
        catch (ClusterRecoveryException)
        {
            return null;
        }
    }

    private async Task<ReplicasModel> DescribeAllAsync(bool readsDisk)
    {
        var view = views.Current;
        var applied = store.AppliedIndex;
        var hosted = directory.Table;
        var table = (readsDisk ? await dormant.FindLaterTableAsync(applied) : null) ?? hosted;
        var main = DescribeMain(view, GroupsWithoutLayout.LayoutToCopy(table));
        List<StoredGroupModel> groups = [new(RaftGroup.MainName, 0, Refill: null, main)];
        foreach (var space in table.All.Where(space => !space.IsEnding).TakeWhile(_ => directory.Table.HasSameGroups(hosted)))
        {
            var replica = await StoredGroup.FindAsync(space, table, async one =>
                await DescribeHostedAsync(one, hosted) ?? (readsDisk ? await dormant.DescribeAsync(view.Self, one, newestAt()) : null));
            groups.Add(new StoredGroupModel(space.Name, space.Group, RefillOf(space, table, view.IsMember), replica));
        }

        var origin = RecoveryOrigin.Decode((await cluster.GetAsync(SystemKeys.RecoveredFrom, ReadConsistency.Stale)).Value.Span);
        var members = MembersOf(view);
        var recoveredFrom = origin is { } entry ? ModelOf(entry) : null;
        var former = FormerMembersOf(table, view);
        var formerIds = await FormerClusters.ReadAsync(cluster);

        // A node that catches up with group 0 may have learned that a space was created, deleted or replaced.
        return directory.Table.HasSameGroups(hosted)
            ? new ReplicasModel(view.SelfName, view.Self.ToString(), view.ClusterId, members, groups, recoveredFrom, former, formerIds)
            {
                Quarantine = view.Quarantine?.Name,
            }
            : await DescribeAllAsync(readsDisk);
    }

    /// <summary>Returns null if this node runs no replica of the space.</summary>
    private async Task<ReplicaModel?> DescribeHostedAsync(Space space, SpaceTable hosted)
    {
        if (hosted.All.All(one => one.Group != space.Group))
        {
            return null;
        }

        var status = await survey.AskSelfAsync(space);
        return status.Error is not null && directory.Table.HasSameGroups(hosted)
            ? throw new ClusterRecoveryException($"its replica of '{space.Name}' is still being read")
            : Describe(status);
    }

    private static KnownMemberModel[] MembersOf(ClusterView view) =>
    [
        .. view.Members.Select(member => new KnownMemberModel(
            member.Id.ToString(),
            member.Name,
            member.PeerAddress,
            member.HttpAddress,
            member.Tls?.NameOf(),
            Joining: !view.IsMember(member.Id),
            Silent: member.Standing == MemberStanding.Silent)),
    ];

    private static KnownMemberModel[] FormerMembersOf(SpaceTable table, ClusterView view) =>
    [
        .. table.All.SelectMany(space => SpaceMembers.Known(space).Members.Concat(SpaceMembers.Wanted(space).Members))
            .Where(member => view.FindMember(member.Id) is null)
            .Select(member => new KnownMemberModel(member.Id.ToString(), member.Name, member.PeerAddress, member.HttpAddress))
            .Distinct(),
    ];

    private static IReadOnlyList<IReadOnlyList<string>> VotersOf(ClusterHealth health)
    {
        IEnumerable<NodeId> In(VotingPart part) => health.Members.Where(member => member.Part.HasFlag(part)).Select(member => member.Id);
        return VoterSetsOf(In(VotingPart.Voter), In(VotingPart.OutgoingVoter));
    }

    private static ReplicaModel? Describe(SpaceStatus status) => status is { LastEntry: { } last, Content: { } content }
        ? new(ModelOf(last), VotersOf(status.Health), status.Leader, content.Keys, Revision: null, status.NewestAt, Encode(content.Layout))
        : null;

    // Without a leader, a restarted node has applied only its checkpoint. So it cannot count its keys.
    private ReplicaModel? DescribeMain(ClusterView view, Layout? layout)
    {
        if (views.Statistics is not { } log || view.Health.Voters == 0)
        {
            return null;
        }

        var leader = view.LeaderMember?.Name;
        var isApplied = leader is not null || store.AppliedIndex >= log.LastIndex;
        return new ReplicaModel(
            new LogEntryModel(log.LastTerm, log.LastIndex),
            VotersOf(view.Health),
            leader,
            isApplied ? store.Keys : null,
            store.Revision,
            newestAt(),
            Encode(layout));
    }
}
