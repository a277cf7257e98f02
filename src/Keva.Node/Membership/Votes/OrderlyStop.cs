using Keva.Node.Contracts.Messages;
using Keva.Node.Group.Consensus;
using Keva.Node.Membership.Stops;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Node.Membership.Votes;

/// <summary>
/// Takes a replica out of its Raft group in two steps. First the node waits while the leader is about to give its vote to another member
/// (<see cref="VoteSuccession"/>). Then the node hands over its leadership.
/// </summary>
/// <param name="connected">The nodes that answer.</param>
internal sealed class OrderlyStop(
    RaftDriver driver, RaftOptions options, MembershipSettings settings, IReadOnlyDictionary<NodeId, PeerConnected> connected)
    : IOrderlyStop
{
    /// <summary>A voter waits at most this long for a new node to catch up.</summary>
    public static readonly TimeSpan MaxWaitForSuccessor = TimeSpan.FromSeconds(4);

    // The leader may give a learner a vote just before it hears of that learner's stop. The learner learns of that within this time.
    private static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(250);

    private TimeSpan announcedUntil = TimeSpan.MinValue;
    private TimeSpan begunAt;
    private TimeSpan maxWait;
    private bool hasLed;
    private int ticksLeft;

    private RaftCore Core => driver.Core;

    public bool IsAnnounced(TimeSpan now) => Core.DemotesVoters && (driver.IsStopping || now < announcedUntil);

    // The supervisor of a node that has got the permit may change its mind.
    public void Announce(TimeSpan now) => announcedUntil = now + MemberRecords.PermitLifetime;

    public void Cancel() => announcedUntil = TimeSpan.MinValue;

    public void Begin(IReadOnlyList<GossipPeer> peers, TimeSpan timeLimit, TimeSpan now)
    {
        begunAt = now;
        maxWait = timeLimit < 2 * MaxWaitForSuccessor ? timeLimit / 2 : MaxWaitForSuccessor;
        Announce(now);
        StopUnlessVoteMoves(peers, now);
    }

    public bool Tick(IReadOnlyList<GossipPeer> peers, TimeSpan now)
    {
        if (!driver.IsStopping)
        {
            StopUnlessVoteMoves(peers, now);
            return false;
        }

        // A former leader needs the next leader to serve the pending requests of its own clients.
        var awaitsLeader = driver.IsLeader || (hasLed && Core.Leader.IsNone);
        ticksLeft--;
        return !awaitsLeader || ticksLeft <= 0;
    }

    private void StopUnlessVoteMoves(IReadOnlyList<GossipPeer> peers, TimeSpan now)
    {
        hasLed |= driver.IsLeader;
        if (IsAnnounced(now) && now - begunAt < maxWait && ExpectsChangeOfVotes(Core.Configuration, peers, now))
        {
            return;
        }

        // Two election timeouts are longer than the time limit for a leadership transfer. Even without a transfer, the other nodes would
        // elect a new leader within that time.
        ticksLeft = Core.Configuration.Members.Length > 1 ? 2 * options.ElectionTicks : 0;
        driver.BeginStop();
    }

    private bool ExpectsChangeOfVotes(ClusterConfiguration configuration, IReadOnlyList<GossipPeer> peers, TimeSpan now)
    {
        var reachesMajority = configuration.Voters.Count(Runs) > configuration.Voters.Length / 2;
        var takesPart = configuration.Find(Core.Self) is not null && Core.Quarantine is null;
        if (!reachesMajority || !takesPart)
        {
            return false;
        }

        // A change that has begun still needs the old voters.
        if (configuration.IsJoint || !Core.IsConfigurationCommitted)
        {
            return true;
        }

        if (!configuration.IsVoter(Core.Self))
        {
            return now - begunAt < RoundTrip;
        }

        return VoteSuccession.HasNeedlessVote(configuration.Voters.Length) || HasSuccessor();

        bool Runs(NodeId node) => node == Core.Self || connected.ContainsKey(node);

        bool HasSuccessor()
        {
            var joining = peers.Where(peer => peer is { IsJoining: true, Status: GossipStatus.Alive }).Select(peer => peer.Node);
            return configuration.Learners.Concat(joining)
                .Where(node => Runs(node) && !configuration.IsVoter(node))
                .Any(node => settings.IsInOtherZone || settings.MayLeadIn(peers.FirstOrDefault(peer => peer.Node == node)?.Zone ?? ""));
        }
    }
}
