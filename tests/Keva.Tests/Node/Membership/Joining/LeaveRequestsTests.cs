using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Membership.Joining;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Simulator.Actors;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Membership.Joining;

/// <summary>What happens when somebody asks a node to leave its cluster.</summary>
public sealed class LeaveRequestsTests
{
    private static readonly NodeId Self = new(1);
    private static readonly ConfigurationChangeEnded Removed = new(ConfigurationRefusal.None, "");
    private static readonly ConfigurationChangeEnded Refused = new(ConfigurationRefusal.NotLeader, "");

    private readonly DeterministicDispatcher world = new(seed: 1);
    private readonly ActorSystem system;
    private readonly List<(string Actor, object Message)> received = [];
    private readonly IActorRef consensus;
    private readonly IActorRef first;
    private readonly IActorRef second;
    private readonly LeaveRequests leaving;

    public LeaveRequestsTests()
    {
        system = world.AddHost("n1").StartSystem("keva");
        consensus = Recorder("consensus");
        first = Recorder("first");
        second = Recorder("second");
        leaving = new LeaveRequests(Self, Recorder("serf"), NullLogger.Instance);
    }

    [Fact]
    public void A_leave_request_completes_after_the_member_leaves_Raft_and_then_gossip()
    {
        var (asked, request) = Assert.Single(ReceivedBy(() => leaving.Add(first, consensus)));
        Assert.Equal("consensus", asked);
        Assert.Equal(Self, Assert.Single(Assert.IsType<ChangeConfiguration>(request).Change.Remove));

        Assert.Equal([("serf", (object)LeaveGossip.Instance)], ReceivedBy(() => leaving.OnRemovalEnded(Removed)));
        Assert.Equal([("first", (object)new LeaveEnded(Problem: null))], ReceivedBy(leaving.OnLeft));
        Assert.True(leaving.IsLeaving);
    }

    [Fact]
    public void A_non_member_leaves_only_the_gossip()
    {
        Assert.Equal([("serf", (object)LeaveGossip.Instance)], ReceivedBy(() => leaving.Add(first, consensus: null)));
    }

    [Fact]
    public void Concurrent_leave_requests_get_the_same_answer()
    {
        ReceivedBy(() => leaving.Add(first, consensus));

        Assert.Empty(ReceivedBy(() => leaving.Add(second, consensus)));
        var answer = new LeaveEnded(Refused);
        Assert.Equal([("first", (object)answer), ("second", answer)], ReceivedBy(() => leaving.OnRemovalEnded(Refused)));
    }

    [Fact]
    public void A_refused_leave_request_can_be_retried()
    {
        ReceivedBy(() => leaving.Add(first, consensus));
        ReceivedBy(() => leaving.OnRemovalEnded(Refused));

        Assert.False(leaving.IsLeaving);
        Assert.Equal(["consensus"], ReceivedBy(() => leaving.Add(first, consensus)).Select(entry => entry.Actor));
    }

    private IActorRef Recorder(string name) => system.ActorOf(ScriptedActor.Props((_, message) => received.Add((name, message))), name);

    private (string Actor, object Message)[] ReceivedBy(Action action)
    {
        received.Clear();
        world.Execute(action);
        world.RunUntilIdle();
        return [.. received.OrderBy(entry => entry.Actor, StringComparer.Ordinal)];
    }
}
