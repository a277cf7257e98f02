using System.Collections.Concurrent;
using System.Text;
using Keva.Node.Gateway;
using Keva.Node.Group.FailureDetection;
using Keva.Node.Health;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>
/// Evaluates the health of every space, also of those without a replica on this node. A space's own report may be seconds old, and its
/// group does not know who has left the cluster. So a replica counts only if the report and the main Raft group agree that its node is
/// healthy. Any thread may use this class.
/// </summary>
/// <param name="directory">The spaces, and their replicas on this node.</param>
/// <param name="now">Monotonic time.</param>
internal sealed class SpaceHealthMonitor(SpaceDirectory directory, Func<TimeSpan> now)
{
    private readonly ConcurrentDictionary<uint, (SpaceStatus Status, TimeSpan At, long RecordRevision)> reports = new();

    /// <param name="space">The space's record.</param>
    /// <param name="refill">The space's refill; null if it has none.</param>
    /// <param name="status">What a replica has reported; null if none has.</param>
    /// <param name="view">The main Raft group.</param>
    public static SpaceHealth Evaluate(Space space, SpaceRefill? refill, SpaceStatus? status, ClusterView view)
    {
        var reported = refill is null && status is { Error: null, Health.Voters: > 0 } ? status : null;
        var heard = reported?.Health ?? new ClusterHealth(UnheardOf(HoldersOf(space, refill)), [], hasLeader: false);
        var members = heard.Members.Select(member => Check(member, view) with { Fitness = view.FindMember(member.Id)?.Fitness ?? default });
        var replicas = new ClusterHealth([.. members], heard.BrokenLinks, heard.HasLeader)
        {
            EvaluatedBy = heard.EvaluatedBy,
        };
        var isUpToDate = replicas is { HasLeader: true, HasMajority: true };
        var isRecorded = refill is null && PossibleVoters.AreRecorded(space);
        var planned = refill is null ? PlannedHealth(SpaceMembers.Wanted(space), replicas, view) : null;
        var seemsMoved = refill is null && !space.IsSettled && planned is null;
        return new SpaceHealth(Encoding.UTF8.GetString(space.Prefix.Span), space.Group, replicas)
        {
            Planned = planned,
            Former = seemsMoved && !isRecorded ? HealthOf(SpaceMembers.Known(space).Voters, replicas, view) : null,
            Possible = isRecorded ? [.. PossibleVoters.SetsOf(space).Select(voters => HealthOf(voters, replicas, view))] : null,
            Removed = [.. replicas.Members.Where(member => member.IsVoter && IsRemoved(member.Id, view))],
            WantedReplicas = Math.Min(space.Replicas, view.Health.Members.Count),
            IsRestoring = refill is not null,
            HasUnknownVoters = refill is null && !isRecorded && heard.EvaluatedBy.IsNone && !ConfirmsVoters(space, heard),
            Nodes = view.Health,
            Leader = reported?.Leader,
            Keys = isUpToDate ? reported!.Keys : null,
            Bytes = isUpToDate ? reported!.Bytes : null,
        };
    }

    /// <summary>Remembers what another node has answered about a space.</summary>
    public void OnStatus(Space space, SpaceStatus status) =>
        reports[space.Group] = (status, now(), space.RecordRevision);

    /// <summary>Whether the last report came from a space with a leader and without a move, so that it will not be outdated soon.</summary>
    public bool HasReportOf(Space space) =>
        space.IsSettled && reports.TryGetValue(space.Group, out var last) && last.RecordRevision == space.RecordRevision
        && !last.Status.Health.EvaluatedBy.IsNone;

    public void Remove(uint group) => reports.TryRemove(group, out _);

    public IReadOnlyList<SpaceHealth> EvaluateAll(ClusterView view)
    {
        var table = directory.Table;
        return [.. table.All.Select(space => Evaluate(space, table.RefillOf(space), StatusOf(space), view) with
        {
            IsOutdated = IsOutdated(space),
        })];
    }

    public SpaceHealth Evaluate(Space space, ClusterView view) => Evaluate(space, directory.Table.RefillOf(space), StatusOf(space), view);

    // Until a node prepares the first replica, a space that waits for its keys is on no node.
    private static ClusterConfiguration HoldersOf(Space space, SpaceRefill? refill) =>
        refill is { Node: 0 } ? ClusterConfiguration.Empty : SpaceMembers.Known(space);

    // Without a leader, a replica reports the voters in its own log. If that log lags behind, they are the voters of an earlier time. The
    // table cannot tell in mid-move: it may have set several targets since it last recorded the voters.
    private static bool ConfirmsVoters(Space space, ClusterHealth heard) => space.IsSettled
        && heard.Members.Where(one => one.IsVoter).Select(one => one.Id).ToHashSet().SetEquals(SpaceMembers.Known(space).Voters);

    private static MemberHealth[] UnheardOf(ClusterConfiguration configuration) =>
        [.. configuration.Members.Select(member =>
            new MemberHealth(member.Id, member.Name, member.PeerAddress, VotingPart.Voter, MemberStanding.Unknown))];

    private static bool IsRemoved(NodeId node, ClusterView view) => view.Members.Count > 0 && !view.IsMember(node);

    private static MemberStanding? StandingIn(ClusterView view, NodeId node) => view.FindMember(node)?.Standing;

    private static MemberHealth Check(MemberHealth member, ClusterView view) => (member.Standing, StandingIn(view, member.Id)) switch
    {
        _ when IsRemoved(member.Id, view) => member with { Standing = MemberStanding.Silent },
        _ when view.FindMember(member.Id)?.Quarantine is { } quarantine => member.In(quarantine),
        (MemberStanding.Unknown, MemberStanding.Silent) => member with { Standing = MemberStanding.Silent },
        (MemberStanding.Serves, MemberStanding.Silent or MemberStanding.DiskFull or MemberStanding.DiskStalls) =>
            member with { Standing = MemberStanding.Unknown },
        (MemberStanding.Serves, _) when view.FindMember(member.Id) is { Fitness.IsStalled: true } =>
            member with { Standing = MemberStanding.LagsBehind },
        _ => member,
    };

    private static ClusterHealth? PlannedHealth(ClusterConfiguration wanted, ClusterHealth replicas, ClusterView view)
    {
        var voters = replicas.Members.Where(member => member.IsVoter).Select(member => member.Id).ToHashSet();
        return voters.SetEquals(wanted.Voters)
            ? null
            : new ClusterHealth([.. UnheardOf(wanted).Select(one => one with { Standing = StandingOf(one.Id, replicas, view) })], [], true);
    }

    private static ClusterHealth HealthOf(IEnumerable<NodeId> voters, ClusterHealth replicas, ClusterView view)
    {
        return new ClusterHealth([.. voters.Select(Describe)], [], hasLeader: true);

        MemberHealth Describe(NodeId id)
        {
            var member = view.FindMember(id);
            var name = member?.Name ?? replicas.Members.FirstOrDefault(one => one.Id == id)?.Name ?? id.ToString();
            return new MemberHealth(id, name, member?.PeerAddress ?? "", VotingPart.Voter, StandingOf(id, replicas, view));
        }
    }

    // A group promotes a replica only when that replica has caught up. So a new voter is as healthy as its node.
    private static MemberStanding StandingOf(NodeId node, ClusterHealth replicas, ClusterView view)
    {
        if (replicas.Members.FirstOrDefault(member => member.Id == node && member.IsVoter) is { } voter)
        {
            return voter.Standing;
        }

        return view.IsMember(node) ? view.FindMember(node)!.Standing : MemberStanding.Silent;
    }

    private bool IsOutdated(Space space) => directory.Find(space)?.OwnStatus is null
        && reports.TryGetValue(space.Group, out var last) && last.RecordRevision != space.RecordRevision;

    private SpaceStatus? StatusOf(Space space) => directory.Find(space)?.OwnStatus
        ?? (reports.TryGetValue(space.Group, out var last) && now() - last.At < HealthMonitor.ReportLifetime ? last.Status : null);
}
