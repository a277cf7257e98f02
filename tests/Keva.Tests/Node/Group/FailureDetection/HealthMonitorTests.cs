using Keva.Node.Group.FailureDetection;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Raft.Progress;

namespace Keva.Tests.Node.Group.FailureDetection;

/// <summary>Three nodes exchange what they know, and come to agree on the cluster's health.</summary>
public sealed class HealthMonitorTests
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);
    private static readonly NodeId[] Ids = [new(1), new(2), new(3)];
    private static readonly ClusterConfiguration Configuration =
        ClusterConfiguration.OfVoters(Ids.Select(id => new RaftMember(id, $"host{id.Value}", $"localhost:{3700 + (int)id.Value}", "")));

    private readonly Dictionary<NodeId, HealthMonitor> monitors = Ids.ToDictionary(id => id, id => new HealthMonitor(id));
    private readonly Dictionary<NodeId, JournalCondition> journals = Ids.ToDictionary(id => id, _ => JournalCondition.TakesWrites);

    // Nodes that do not answer, although their connections are open.
    private readonly HashSet<NodeId> hung = [];
    private readonly HashSet<(NodeId From, NodeId To)> disconnected = [];
    private readonly HashSet<NodeId> givenUp = [];
    private Leadership leadership = new(new Term(5), Ids[0]);
    private TimeSpan now = TimeSpan.FromHours(1);
    private int messages;

    [Fact]
    public void All_nodes_report_a_healthy_cluster_within_a_second()
    {
        Pass(TimeSpan.FromSeconds(1));

        Assert.All(monitors.Values, monitor => Assert.Equal(1, monitor.Current.Spare));
    }

    [Fact]
    public void A_replica_that_starts_on_a_connected_node_gets_the_health_report_at_once()
    {
        Pass(TimeSpan.FromSeconds(1));
        hung.Add(Ids[2]);
        disconnected.Add((Ids[0], Ids[2]));
        Pass(Step);
        disconnected.Clear();
        Pass(Step);

        monitors[Ids[2]] = new HealthMonitor(Ids[2]);
        hung.Clear();
        Pass(2 * Step);

        Assert.Equal(Ids[0], monitors[Ids[2]].Current.EvaluatedBy);
    }

    [Fact]
    public void Leader_and_follower_both_report_a_hanging_node_as_silent()
    {
        Pass(TimeSpan.FromSeconds(5));
        hung.Add(Ids[2]);
        Pass(TimeSpan.FromSeconds(3));

        Assert.All([monitors[Ids[0]], monitors[Ids[1]]], monitor =>
        {
            Assert.Equal(MemberStanding.Silent, monitor.Current.Members[2].Standing);
            Assert.Equal(["host3"], monitor.Current.MayStop.Select(member => member.Name));
        });
    }

    [Fact]
    public void All_nodes_report_the_stalled_disk_of_a_member()
    {
        journals[Ids[1]] = JournalCondition.DiskStalls;
        Pass(TimeSpan.FromSeconds(1));

        Assert.All(monitors.Values, monitor => Assert.Equal(MemberStanding.DiskStalls, monitor.Current.Members[1].Standing));
    }

    [Fact]
    public void The_leader_may_not_stop_while_its_two_followers_are_disconnected_from_each_other()
    {
        disconnected.Add((Ids[1], Ids[2]));
        Pass(TimeSpan.FromSeconds(1));

        Assert.All(monitors.Values, monitor => Assert.Equal(["host2", "host3"], monitor.Current.MayStop.Select(member => member.Name)));
    }

    [Fact]
    public void The_majority_is_unknown_after_the_last_health_report_expires()
    {
        Pass(TimeSpan.FromSeconds(1));
        hung.Add(Ids[0]);
        Pass(HealthMonitor.ReportLifetime + Step);

        Assert.Null(monitors[Ids[1]].Current.HasMajority);
        Assert.Equal(0, monitors[Ids[1]].Current.Spare);
    }

    [Fact]
    public void The_health_report_of_a_former_leader_is_discarded()
    {
        Pass(TimeSpan.FromSeconds(1));
        leadership = new Leadership(new Term(6), NodeId.None);
        Pass(Step);

        Assert.All(monitors.Values, monitor => Assert.Null(monitor.Current.HasMajority));
        Assert.All(monitors.Values, monitor => Assert.False(monitor.Current.HasLeader));
    }

    [Fact]
    public void Without_a_leader_a_node_reports_disconnected_and_failed_members_as_silent()
    {
        leadership = new Leadership(new Term(5), NodeId.None);
        disconnected.Add((Ids[0], Ids[1]));
        givenUp.Add(Ids[2]);
        Pass(Step);

        Assert.False(monitors[Ids[0]].Current.HasMajority);
        Assert.Equal(
            [MemberStanding.Serves, MemberStanding.Silent, MemberStanding.Silent],
            monitors[Ids[0]].Current.Members.Select(member => member.Standing));
    }

    [Fact]
    public void Unchanged_health_is_reported_only_every_few_seconds()
    {
        Pass(TimeSpan.FromSeconds(1));
        messages = 0;
        Pass(TimeSpan.FromMinutes(1));

        // The leader reports to both followers, and each follower reports to the leader.
        Assert.InRange(messages, 4 * 20, 4 * 31);
    }

    [Fact]
    public void All_nodes_keep_tracking_the_leader_clock_after_the_leader_is_lost()
    {
        Pass(TimeSpan.FromMinutes(1));
        leadership = new Leadership(new Term(6), NodeId.None);
        Pass(TimeSpan.FromMinutes(1));

        Assert.All(monitors.Values, monitor => Assert.Equal(LeaderTime(now), monitor.Time!.Value.TimeAt(now)));
    }

    private static DateTimeOffset LeaderTime(TimeSpan now) => DateTimeOffset.UnixEpoch + TimeSpan.FromDays(20_000) + now;

    private void Pass(TimeSpan time)
    {
        for (var end = now + time; now < end;)
        {
            now += Step;
            foreach (var id in Ids.Where(id => !hung.Contains(id)))
            {
                monitors[id].Check(MeasurementsOf(id), (to, report) => Send(id, to, report));
            }
        }
    }

    private void Send(NodeId from, NodeId to, RaftMessage report)
    {
        messages++;
        if (!hung.Contains(to))
        {
            Assert.True(monitors[to].TryHandle(from, report, now));
        }
    }

    private HealthMeasurements MeasurementsOf(NodeId id) => new(
        Configuration,
        leadership,
        leadership.Term,
        id == leadership.Leader ? [.. Ids.Where(other => other != id).Select(StatusOf)] : [],
        new LogIndex(100),
        journals[id],
        other => !disconnected.Contains((id, other)),
        givenUp.Contains,
        now)
    {
        LogTime = id == leadership.Leader ? LeaderTime(now).ToUnixTimeMilliseconds() : 0,
        FitnessOf = _ => default,
        AddCapacity = report => report,
    };

    private FollowerStatus StatusOf(NodeId id) => new(
        id,
        ReplicationState.Replicate,
        new LogIndex(100),
        new LogIndex(101),
        new LogIndex(100),
        StateHashMark.None,
        CanPersist: true,
        !hung.Contains(id));
}
