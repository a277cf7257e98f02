using Keva.Node.Base;
using Keva.Node.Group.Consensus;
using Keva.Node.Group.FailureDetection;
using Keva.Node.Health;
using Keva.Node.Health.Fitness;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Messages;

namespace Keva.Node.Group.Handover;

/// <summary>Connects one group's consensus with the <see cref="NodeFitness"/>, and carries out the <see cref="HandoverPolicy"/>.</summary>
internal sealed class LeaderHandover(RaftCore core, RaftActorSetup setup, HealthMonitor health, IPeerPort peers)
{
    // A stalled node leaves the others this many election timeouts. Then it campaigns, because it may have the only complete log.
    private const int TimeoutsToAbstain = 8;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(125);

    private readonly HandoverPolicy policy = new(setup.Group);
    private TimeSpan? checkedAt;
    private long ticksWithoutLeader;

    public DeliveryMonitor Deliveries { get; } = new();

    /// <summary>Whether the actor must not sleep through ticks.</summary>
    public bool IsUrgent => setup.Group == GroupId.Zero && Fitness.IsInquiring;

    private NodeFitness Fitness => setup.Fitness;

    /// <summary>Whether another voter of the group has a lower handicap than this member.</summary>
    public bool HasFitterRival(NodeId member) => Fitness.Of(member).Handicap is > Handicap.None and var handicap
        && core.Configuration.Voters.Any(voter => Fitness.Of(voter).Handicap < handicap);

    public void Tick(TimeSpan now)
    {
        ticksWithoutLeader = core.Leader.IsNone ? ticksWithoutLeader + 1 : 0;
        if (now - checkedAt < Interval)
        {
            return;
        }

        checkedAt = now;
        if (Deliveries.IsOverdue(core.Followers, core.Log.LastIndex, now))
        {
            Fitness.DoubtLinks();
        }

        if (setup.Group == GroupId.Zero)
        {
            ExchangeReports();
        }

        var own = Fitness.Of(setup.Self);
        core.Abstains = own.IsStalled && ticksWithoutLeader < TimeoutsToAbstain * setup.Options.ElectionTicks;
        var quorum = (core.Configuration.Voters.Length / 2) + 1;
        if (policy.Next(own.Handicap, own.Handicap == Handicap.None ? [] : Successors(), quorum, now) is { } successor)
        {
            GiveWay(successor, own);
        }
    }

    private void ExchangeReports()
    {
        foreach (var (to, message) in Fitness.Check(core.Configuration))
        {
            peers.Send(to, GroupId.Zero, message);
        }
    }

    private Successor[] Successors() =>
    [
        .. core.Followers
            .Where(follower => follower is { IsActive: true, CanPersist: true } && core.Configuration.Voters.Contains(follower.Id))
            .Select(follower => follower.Id)
            .Select(id => new Successor(id, Fitness.Of(id).Handicap, Serves(id), health.IsClockOff(id))),
    ];

    private void GiveWay(NodeId successor, MemberFitness own)
    {
        NodeLog.GivingWay(setup.Logger, setup.Group.Value, own.Label);
        var hasWholeLog = core.Followers.Any(follower => follower.Id == successor && follower.MatchIndex == core.Log.LastIndex);
        if (own.Handicap == Handicap.LinksStall && !hasWholeLog)
        {
            // A transfer would wait for entries that cannot arrive.
            core.Resign();
        }
        else
        {
            core.TransferLeadership(successor);
        }
    }

    private bool Serves(NodeId id) => health.Current.Members.Any(member => member.Id == id && member.Standing == MemberStanding.Serves);
}
