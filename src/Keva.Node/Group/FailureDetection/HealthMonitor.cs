using System.Collections.Immutable;
using Keva.Node.Contracts;
using Keva.Node.Health;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Messages;

namespace Keva.Node.Group.FailureDetection;

/// <summary>
/// Finds out how healthy the members are. Only the leader can do this, because it knows what each member acknowledges. Each member also
/// sends the leader a report about the member's disk and connections. The leader sends its findings to all members, so that all nodes show
/// the same health status. If a node has not heard from the leader recently, it does not know how healthy the others are.
/// </summary>
internal sealed class HealthMonitor(NodeId self)
{
    /// <summary>A node repeats a report after this time even if nothing has changed.</summary>
    public static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(2);

    /// <summary>A report stays valid for this long, so the loss of one or two reports does no harm.</summary>
    public static readonly TimeSpan ReportLifetime = TimeSpan.FromSeconds(6);

    // A member reports at once when its usage has changed by this fraction of its limit.
    private const int UsageSteps = 256;

    private readonly FollowerMonitor followers = new();
    private readonly SortedDictionary<NodeId, (ConditionReport Report, TimeSpan At)> conditions = [];

    // The followers that have reported since they last connected. Any other follower may have restarted, and missed the last report.
    private readonly HashSet<NodeId> listening = [];
    private (NodeId From, HealthReport Report, TimeSpan At)? received;
    private (Leadership Leadership, RaftMessage Report, TimeSpan At)? sent;

    /// <summary>The result of the last call of <see cref="Check"/>.</summary>
    public ClusterHealth Current { get; private set; } = ClusterHealth.Empty;

    /// <summary>
    /// The time that the leader stamps on log commands, as last received from the leader; null if no leader has sent its time. If this node
    /// leads, the time comes from this node itself.
    /// </summary>
    public LogTime? Time { get; private set; }

    /// <summary>Handles a health report from another node. Returns false if the message is not a report.</summary>
    public bool TryHandle(NodeId from, RaftMessage message, TimeSpan now)
    {
        switch (message)
        {
            case ConditionReport report:
                conditions[from] = (report, now);
                sent = listening.Add(from) ? null : sent;
                return true;
            case HealthReport report:
                received = (from, report, now);
                return true;
            default:
                return false;
        }
    }

    /// <summary>For a leader: whether the member has reported that its clock differs from this node's time.</summary>
    public bool IsClockOff(NodeId member) => conditions.TryGetValue(member, out var last) && last.Report.IsClockOff;

    /// <summary>For a leader: whether the member has reported that it is about to stop. The member may have stopped since.</summary>
    public bool IsStopping(NodeId member, TimeSpan now) => ConditionOf(member, now) is { IsStopping: true };

    /// <summary>Reassesses the health of the members, and sends any reports that are due.</summary>
    /// <param name="measured">What this node knows.</param>
    /// <param name="send">Sends a report to a member. Reports may be lost.</param>
    public void Check(HealthMeasurements measured, Action<NodeId, RaftMessage> send)
    {
        var leader = measured.Leadership.Leader;
        var others = measured.Configuration.Members.Select(member => member.Id).Where(id => id != self);
        if (leader == self)
        {
            listening.RemoveWhere(id => !measured.IsConnected(id));
            var report = EvaluateAsLeader(measured) with { LogTime = measured.LogTime };
            Time = new LogTime(measured.LogTime, measured.Now);
            UpdateCurrent(measured, report, reporter: self);
            SendIfDue(measured, measured.AddCapacity(report), others, send);
            return;
        }

        followers.Reset();
        conditions.Clear();
        listening.Clear();
        var leaderReport = ReportOf(measured.Leadership, measured.Now);
        Time = leaderReport is { LogTime: > 0 } ? new LogTime(leaderReport.LogTime, received!.Value.At) : Time;
        UpdateCurrent(measured, leaderReport ?? EvaluateLocally(measured), leaderReport is null ? NodeId.None : leader);
        if (!leader.IsNone)
        {
            var condition = new ConditionReport(measured.DurableTerm, measured.Journal, [.. others.Where(id => !measured.IsConnected(id))])
            {
                IsClockOff = leaderReport is not null && (measured.WallClock - Time?.TimeAt(measured.Now))?.Duration() >= LogTime.Tolerance,
                IsStopping = measured.IsStopping,
            };
            SendIfDue(measured, measured.AddCapacity(condition), [leader], send);
        }
    }

    /// <summary>Returns what the leader knows about the members.</summary>
    private HealthReport EvaluateAsLeader(HealthMeasurements measured)
    {
        followers.SampleLastIndex(measured.LastIndex, measured.Now);
        var standings = measured.Followers.ToDictionary(follower => follower.Id, follower => followers.Evaluate(
            follower, measured.IsConnected(follower.Id), ConditionOf(follower.Id, measured.Now)?.Journal, measured.Now));
        standings[self] = StandingOf(measured.Journal);

        // A stalled member may have all entries, but it would not serve the next request.
        foreach (var id in standings.Keys.Where(id => standings[id] == MemberStanding.Serves && measured.FitnessOf(id).IsStalled).ToArray())
        {
            standings[id] = MemberStanding.LagsBehind;
        }

        var links =
            standings.Keys.Where(IsLiveVoter).SelectMany(BrokenLinksOf).Distinct().OrderBy(link => link.One).ThenBy(link => link.Other);
        return Report(measured, id => standings.GetValueOrDefault(id), [.. links]);

        // Ignore members that do not answer. Every connection to such a member is expected to be missing, so a missing connection does not
        // indicate a network problem.
        bool IsLiveVoter(NodeId id) => measured.Configuration.IsVoter(id) && standings.GetValueOrDefault(id) != MemberStanding.Silent;

        IEnumerable<BrokenLink> BrokenLinksOf(NodeId id) =>
            (ConditionOf(id, measured.Now)?.OutOfReach ?? []).Where(IsLiveVoter).Select(other => BrokenLink.Between(id, other));
    }

    /// <summary>
    /// Evaluates the members without a report from the leader. Without that report, this node can tell whether another member is reachable,
    /// but not whether that member is healthy.
    /// </summary>
    private HealthReport EvaluateLocally(HealthMeasurements measured)
    {
        return Report(measured, id => id == self ? StandingOf(measured.Journal) : PeerStanding(id), []);

        MemberStanding PeerStanding(NodeId id) =>
            measured.IsConnected(id) && !measured.HasFailed(id) ? MemberStanding.Unknown : MemberStanding.Silent;
    }

    private HealthReport Report(
        HealthMeasurements measured, Func<NodeId, MemberStanding> standingOf, ImmutableArray<BrokenLink> links)
    {
        var configuration = measured.Configuration;
        return new HealthReport(measured.Leadership.Term, [.. configuration.Members.Select(member => ReportOn(member.Id))], links);

        MemberReport ReportOn(NodeId id) => new(id, VotingPartOf(id), standingOf(id))
        {
            IsStopping = id == self ? measured.IsStopping : standingOf(id) != MemberStanding.Silent && IsStopping(id, measured.Now),
        };

        VotingPart VotingPartOf(NodeId id) =>
            (configuration.Voters.Contains(id) ? VotingPart.Voter : VotingPart.None)
            | (configuration.OutgoingVoters.Contains(id) ? VotingPart.OutgoingVoter : VotingPart.None);
    }

    private HealthReport? ReportOf(Leadership leadership, TimeSpan now) =>
        received is { } last && last.From == leadership.Leader && last.Report.Term == leadership.Term && now - last.At < ReportLifetime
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

    private void UpdateCurrent(HealthMeasurements measured, HealthReport report, NodeId reporter)
    {
        var members = report.Members.Select(member => Describe(measured, member)).ToArray();
        var hasLeader = !measured.Leadership.Leader.IsNone;

        // Usually nothing has changed since the last call.
        if (hasLeader != Current.HasLeader || reporter != Current.EvaluatedBy
            || !members.SequenceEqual(Current.Members) || !report.BrokenLinks.SequenceEqual(Current.BrokenLinks))
        {
            Current = new ClusterHealth(members, report.BrokenLinks, hasLeader) { EvaluatedBy = reporter };
        }
    }

    private static MemberHealth Describe(HealthMeasurements measured, MemberReport report)
    {
        // The leader may already know a new member that this node does not know yet.
        var member = measured.Configuration.Find(report.Member);
        var name = member?.Name ?? report.Member.ToString();
        return new MemberHealth(report.Member, name, member?.PeerAddress ?? "", report.Part, report.Standing)
        {
            Fitness = report.Standing == MemberStanding.Silent ? default : measured.FitnessOf(report.Member),
            IsStopping = report.IsStopping,
        };
    }

    private void SendIfDue(HealthMeasurements measured, RaftMessage report, IEnumerable<NodeId> to, Action<NodeId, RaftMessage> send)
    {
        // This node may send a message only after it has stored the message's term on its disk.
        var isAllowed = report.Term > Term.Zero && report.Term <= measured.DurableTerm;
        var isRepeated = sent is { } last && last.Leadership == measured.Leadership
            && IsSame(last.Report, report) && measured.Now - last.At < ReportInterval;
        if (!isAllowed || isRepeated)
        {
            return;
        }

        sent = (measured.Leadership, report, measured.Now);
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
            && left.IsStopping == right.IsStopping && IsSimilarCapacity(left, right),
        (HealthReport left, HealthReport right) =>
            left.Members.SequenceEqual(right.Members) && left.BrokenLinks.SequenceEqual(right.BrokenLinks)
            && left.Capacities.Select(LimitOf).SequenceEqual(right.Capacities.Select(LimitOf)),
        _ => false,
    };

    // The leader knows the size of its own group, so only a change in the sender's other groups, or of the floor, needs a new report.
    private static bool IsSimilarCapacity(ConditionReport one, ConditionReport other)
    {
        var step = (one.Capacity?.MaxBytes ?? 0) / UsageSteps;
        return one.Capacity?.MaxBytes == other.Capacity?.MaxBytes
            && Math.Abs(one.OtherBytes - other.OtherBytes) <= step
            && Math.Abs(one.EvictionFloor - other.EvictionFloor) <= step;
    }

    private static (NodeId, long) LimitOf(MemberCapacity member) => (member.Member, member.Capacity.MaxBytes);
}
