using System.Collections.Immutable;
using Keva.Node.Base.Health;
using Keva.Node.Consensus;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Messages;

namespace Keva.Node.Group.Health;

/// <summary>
/// Finds out how healthy the members are. Only the leader can do this, because it knows what each member acknowledges. Each member also
/// sends the leader a report about the member's disk and connections. The leader sends its findings to all members, so that all nodes show
/// the same health status. If a node has not heard from the leader recently, it does not know how healthy the others are.
/// </summary>
internal sealed class HealthWatch(NodeId self)
{
    /// <summary>A node repeats a report after this time even if nothing has changed.</summary>
    public static readonly TimeSpan BetweenReports = TimeSpan.FromSeconds(2);

    /// <summary>A report stays valid for this long, so the loss of one or two reports does no harm.</summary>
    public static readonly TimeSpan ReportLifetime = TimeSpan.FromSeconds(6);

    // A member reports at once when its use has changed by this fraction of its limit.
    private const int StepsOfLimit = 256;

    private readonly FollowerWatch followers = new();
    private readonly SortedDictionary<NodeId, (ConditionReport Report, TimeSpan At)> conditions = [];

    // The followers that have reported since they last connected. Any other follower may have restarted, and missed the last report.
    private readonly HashSet<NodeId> listening = [];
    private (NodeId From, HealthReport Report, TimeSpan At)? heard;
    private (Leadership Leadership, RaftMessage Report, TimeSpan At)? sent;

    /// <summary>The result of the last call of <see cref="Look"/>.</summary>
    public ClusterHealth Current { get; private set; } = ClusterHealth.Nothing;

    /// <summary>
    /// The time that the leader stamps on log commands, as last received from the leader; null if no leader has sent its time. If this node
    /// leads, the time comes from this node itself.
    /// </summary>
    public LogTime? Time { get; private set; }

    /// <summary>Handles a health report from another node. Returns false if the message is not a report.</summary>
    public bool TryTake(NodeId from, RaftMessage message, TimeSpan now)
    {
        switch (message)
        {
            case ConditionReport report:
                conditions[from] = (report, now);
                sent = listening.Add(from) ? null : sent;
                return true;
            case HealthReport report:
                heard = (from, report, now);
                return true;
            default:
                return false;
        }
    }

    /// <summary>For a leader: whether the member has reported that its clock differs from this node's time.</summary>
    public bool IsClockOff(NodeId member) => conditions.TryGetValue(member, out var last) && last.Report.IsClockOff;

    /// <summary>Reassesses the health of the members, and sends any reports that are due.</summary>
    /// <param name="signs">What this node knows.</param>
    /// <param name="send">Sends a report to a member. Reports may be lost.</param>
    public void Look(HealthSigns signs, Action<NodeId, RaftMessage> send)
    {
        var leader = signs.Leadership.Leader;
        var others = signs.Configuration.Members.Select(member => member.Id).Where(id => id != self);
        if (leader == self)
        {
            listening.RemoveWhere(id => !signs.IsConnected(id));
            var report = FindOut(signs) with { LogTime = signs.LogTime };
            Time = new LogTime(signs.LogTime, signs.Now);
            Conclude(signs, report, judge: self);
            SendIfDue(signs, signs.AddCapacity(report), others, send);
            return;
        }

        followers.Forget();
        conditions.Clear();
        listening.Clear();
        var told = ReportOf(signs.Leadership, signs.Now);
        Time = told is { LogTime: > 0 } ? new LogTime(told.LogTime, heard!.Value.At) : Time;
        Conclude(signs, told ?? Guess(signs), told is null ? NodeId.None : leader);
        if (!leader.IsNone)
        {
            var condition = new ConditionReport(signs.DurableTerm, signs.Journal, [.. others.Where(id => !signs.IsConnected(id))])
            {
                IsClockOff = told is not null && (signs.WallClock - Time?.TimeAt(signs.Now))?.Duration() >= LogTime.Tolerance,
            };
            SendIfDue(signs, signs.AddCapacity(condition), [leader], send);
        }
    }

    /// <summary>Returns what the leader knows about the members.</summary>
    private HealthReport FindOut(HealthSigns signs)
    {
        followers.Note(signs.LastIndex, signs.Now);
        var standings = signs.Followers.ToDictionary(follower => follower.Id, follower => followers.Judge(
            follower, signs.IsConnected(follower.Id), ConditionOf(follower.Id, signs.Now)?.Journal, signs.Now));
        standings[self] = StandingOf(signs.Journal);
        var links = standings.Keys.Where(Counts).SelectMany(BrokenLinksOf).Distinct().OrderBy(link => link.One).ThenBy(link => link.Other);
        return Report(signs, id => standings.GetValueOrDefault(id), [.. links]);

        // Ignore members that do not answer. Every connection to such a member is expected to be missing, so a missing connection does not
        // indicate a network problem.
        bool Counts(NodeId id) => signs.Configuration.IsVoter(id) && standings.GetValueOrDefault(id) != MemberStanding.Silent;

        IEnumerable<BrokenLink> BrokenLinksOf(NodeId id) =>
            (ConditionOf(id, signs.Now)?.OutOfReach ?? []).Where(Counts).Select(other => BrokenLink.Between(id, other));
    }

    /// <summary>
    /// Judges the members without a report from the leader. Without that report, this node can tell whether another member is reachable,
    /// but not whether that member is healthy.
    /// </summary>
    private HealthReport Guess(HealthSigns signs)
    {
        return Report(signs, id => id == self ? StandingOf(signs.Journal) : OfOther(id), []);

        MemberStanding OfOther(NodeId id) => signs.IsConnected(id) && !signs.HasFailed(id) ? MemberStanding.Unknown : MemberStanding.Silent;
    }

    private static HealthReport Report(HealthSigns signs, Func<NodeId, MemberStanding> standingOf, ImmutableArray<BrokenLink> links)
    {
        var configuration = signs.Configuration;
        return new HealthReport(
            signs.Leadership.Term,
            [.. configuration.Members.Select(member => new MemberReport(member.Id, PartOf(member.Id), standingOf(member.Id)))],
            links);

        VotingPart PartOf(NodeId id) =>
            (configuration.Voters.Contains(id) ? VotingPart.Voter : VotingPart.None)
            | (configuration.OutgoingVoters.Contains(id) ? VotingPart.OutgoingVoter : VotingPart.None);
    }

    private HealthReport? ReportOf(Leadership leadership, TimeSpan now) =>
        heard is { } last && last.From == leadership.Leader && last.Report.Term == leadership.Term && now - last.At < ReportLifetime
            ? last.Report
            : null;

    private ConditionReport? ConditionOf(NodeId id, TimeSpan now) =>
        conditions.TryGetValue(id, out var last) && now - last.At < ReportLifetime ? last.Report : null;

    private static MemberStanding StandingOf(JournalCondition journal) => journal switch
    {
        JournalCondition.DiskFull => MemberStanding.DiskFull,
        JournalCondition.DiskStalls => MemberStanding.DiskStalls,
        _ => MemberStanding.Serves,
    };

    private void Conclude(HealthSigns signs, HealthReport report, NodeId judge)
    {
        var members = report.Members.Select(member => Describe(signs, member)).ToArray();
        var hasLeader = !signs.Leadership.Leader.IsNone;

        // Usually nothing has changed since the last call.
        if (hasLeader != Current.HasLeader || judge != Current.Judge
            || !members.SequenceEqual(Current.Members) || !report.BrokenLinks.SequenceEqual(Current.BrokenLinks))
        {
            Current = new ClusterHealth(members, report.BrokenLinks, hasLeader) { Judge = judge };
        }
    }

    private static MemberHealth Describe(HealthSigns signs, MemberReport report)
    {
        // The leader may already know a new member that this node does not know yet.
        var member = signs.Configuration.Find(report.Member);
        var name = member?.Name ?? report.Member.ToString();
        return new MemberHealth(report.Member, name, member?.PeerAddress ?? "", report.Part, report.Standing);
    }

    private void SendIfDue(HealthSigns signs, RaftMessage report, IEnumerable<NodeId> to, Action<NodeId, RaftMessage> send)
    {
        // This node may send a message only after it has stored the message's term on its disk.
        var isAllowed = report.Term > Term.Zero && report.Term <= signs.DurableTerm;
        var isRepeated = sent is { } last && last.Leadership == signs.Leadership
            && IsSame(last.Report, report) && signs.Now - last.At < BetweenReports;
        if (!isAllowed || isRepeated)
        {
            return;
        }

        sent = (signs.Leadership, report, signs.Now);
        foreach (var id in to)
        {
            send(id, report);
        }
    }

    // The generated equality of C# records compares arrays by reference, so this method compares the arrays' elements itself.
    private static bool IsSame(RaftMessage one, RaftMessage other) => (one, other) switch
    {
        (ConditionReport left, ConditionReport right) =>
            left.Journal == right.Journal && left.IsClockOff == right.IsClockOff && left.OutOfReach.SequenceEqual(right.OutOfReach)
            && IsAboutSameRoom(left, right),
        (HealthReport left, HealthReport right) =>
            left.Members.SequenceEqual(right.Members) && left.BrokenLinks.SequenceEqual(right.BrokenLinks)
            && left.Capacities.Select(LimitOf).SequenceEqual(right.Capacities.Select(LimitOf)),
        _ => false,
    };

    // The leader knows the size of its own group, so only a change in the sender's other groups, or of the floor, is news.
    private static bool IsAboutSameRoom(ConditionReport one, ConditionReport other)
    {
        var step = (one.Capacity?.MaxBytes ?? 0) / StepsOfLimit;
        return one.Capacity?.MaxBytes == other.Capacity?.MaxBytes
            && Math.Abs(one.OtherBytes - other.OtherBytes) <= step
            && Math.Abs(one.EvictionFloor - other.EvictionFloor) <= step;
    }

    private static (NodeId, long) LimitOf(MemberCapacity member) => (member.Member, member.Capacity.MaxBytes);
}
