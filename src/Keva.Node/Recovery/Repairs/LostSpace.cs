using Keva.Api;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Repairs;

/// <summary>What a member of the cluster has answered to <see cref="DescribeReplica"/>.</summary>
internal sealed record ReplicaReport(MemberView Node, SpaceStatus Status);

/// <summary>
/// What is left of a space, and whether a new Raft group may replace the space's group. That is allowed only if the old group can never
/// commit anything again, and if every replica that is left has been inspected.
/// </summary>
internal sealed class LostSpace
{
    private readonly ClusterView view;
    private readonly IReadOnlyList<ReplicaReport> reports;
    private readonly ClusterHealth members;
    private readonly Layout layout;

    /// <param name="space">The space's record.</param>
    /// <param name="view">The main Raft group.</param>
    /// <param name="reports">The answer of each member of the cluster.</param>
    /// <param name="layout">The latest layout.</param>
    public LostSpace(Space space, ClusterView view, IReadOnlyList<ReplicaReport> reports, Layout layout)
    {
        Space = space;
        this.view = view;
        this.reports = reports;
        this.layout = layout;
        Survivors =
        [
            .. reports.Where(report => report.Status.LastEntry is not null)
                .OrderByDescending(report => report.Status.LastEntry!.Value.Term)
                .ThenByDescending(report => report.Status.LastEntry!.Value.Index),
        ];

        // The best replica knows the latest members.
        members = SpaceHealthMonitor.Evaluate(space, refill: null, Best?.Status, view).Replicas;
    }

    public Space Space { get; }

    /// <summary>The replicas that have data, the most up-to-date one first.</summary>
    public IReadOnlyList<ReplicaReport> Survivors { get; }

    /// <summary>Among the survivors, no replica has a committed entry that this one lacks (§3.6.1). Null if none has survived.</summary>
    public ReplicaReport? Best => Survivors.Count > 0 ? Survivors[0] : null;

    /// <summary>The voters that are no longer in the cluster.</summary>
    public IEnumerable<MemberHealth> Removed => members.Members.Where(member => member.IsVoter && !view.IsMember(member.Id));

    /// <summary>The prefixes under which the group has keys. The empty prefix stands for any key.</summary>
    public IEnumerable<string> Prefixes => layout.PrefixesOf(Space.Name);

    /// <summary>What the operator must know before the space is rebuilt from a replica that <see cref="LacksMovedKeys"/>.</summary>
    private static IEnumerable<string> RisksOfGaps =>
    [
        "The best replica has missed keys that moved into the group. Clients will take these keys for deleted.",
        .. Risks,
    ];

    /// <summary>What the operator must know before the space is rebuilt.</summary>
    private static IEnumerable<string> Risks =>
    [
        "Acknowledged writes that never reached the best replica are lost. Nobody knows how many.",
        "Writes that failed, or that were never answered, may take effect.",
        "The revisions of the space jump ahead, so watches of the space must begin again.",
    ];

    /// <summary>What the operator must know before a group without a survivor is rebuilt empty.</summary>
    private static IEnumerable<string> RisksOfEmpty =>
    [
        "All its keys are lost, and clients will take them for deleted.",
        "If you have a backup, restore the part instead. Later, only keva restore FILE --missing brings keys back.",
    ];

    /// <summary>The members that have deleted a later log than any survivor has. They never vote for a survivor.</summary>
    private IEnumerable<NodeId> Abstaining => reports
        .Where(report => Best?.Status.LastEntry?.IsAtLeastAsUpToDateAs(report.Status.VotesFrom) == false)
        .Select(report => report.Node.Id);

    /// <summary>Whether the replica was cut off before some of the group's keys arrived, so that it has no version of them.</summary>
    public bool LacksMovedKeys(ReplicaReport replica) =>
        replica.Status.Content is { } content && layout.HasBroughtKeys(Space.Name, content.Layout);

    /// <summary>Why the space's Raft group must not be replaced; null if it may.</summary>
    public KevaFailure? ValidateReplace()
    {
        if (Space.IsEnding)
        {
            return new KevaFailure(KevaError.BadRequest, "The space is being deleted. To finish that, add --force to keva space delete.");
        }

        if (Survivors.Any(survivor => survivor.Status.Leader is not null))
        {
            return new KevaFailure(KevaError.PreconditionFailed, "The space has a leader, so it is not lost. Nothing was done.");
        }

        var holders = SpaceMembers.Possible(Space).Concat(members.Members.Select(member => member.Id)).ToHashSet();
        var unheard = reports.Where(report => report.Status.Error is not null && holders.Contains(report.Node.Id)).ToArray();
        if (unheard.Length > 0)
        {
            return DescribeUnanswered(unheard.Select(report => report.Node).ToArray());
        }

        if (Best is not null && members.CanHaveMajorityWithout([.. Removed.Select(member => member.Id), .. Abstaining]))
        {
            return new KevaFailure(
                KevaError.PreconditionFailed,
                "A majority of the space's nodes is still in the cluster, so the space can elect a leader. Nothing was done. "
                + "If it elects none, check the disks of these nodes, and the network between them.");
        }

        return null;
    }

    /// <summary>Whether a backup of this cluster contains everything that any survivor has.</summary>
    public bool IsCoveredBy(uint group, EntryId applied) =>
        Best is null || (group == Space.Group && applied.IsAtLeastAsUpToDateAs(Best.Status.LastEntry!.Value));

    public RebuildModel ToModel(bool isRebuilt)
    {
        var replicas = new List<SurvivorModel>();
        foreach (var (node, status) in Survivors)
        {
            var last = status.LastEntry!.Value;
            replicas.Add(new SurvivorModel(node.Name, last.Term.Value, last.Index.Value, status.Content?.Keys, status.NewestAt));
        }

        var risks = Best switch
        {
            null => RisksOfEmpty,
            var best when LacksMovedKeys(best) => RisksOfGaps,
            _ => Risks,
        };
        return new RebuildModel(
            Prefix: Space.Name,
            Rebuilt: isRebuilt,
            From: Best?.Node.Name,
            Removed: [.. Removed.Select(member => member.Name).Order(StringComparer.Ordinal)],
            Replicas: replicas,
            MayBeLost: [.. risks],
            Prefixes: [.. Prefixes]);
    }

    private static KevaFailure DescribeUnanswered(MemberView[] nodes)
    {
        var silent = nodes.Where(node => node.Standing == MemberStanding.Silent).Select(node => node.Name).ToArray();
        if (silent.Length > 0)
        {
            return new KevaFailure(
                KevaError.PreconditionFailed,
                $"The cluster still has {NameList.Join(silent)}, where the space may have a better replica. Nothing was done. "
                + "Start the nodes with their directories. If their data is lost for good: keva cluster down-unreachable --force.");
        }

        return new KevaFailure(
            KevaError.NotReady, $"The replica on {NameList.Join(nodes.Select(node => node.Name))} cannot be read yet; try again.");
    }
}
