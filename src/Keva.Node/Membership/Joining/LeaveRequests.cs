using Akka.Actor;
using Keva.Node.Base;
using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Raft.Membership;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Membership.Joining;

/// <summary>
/// Handles requests for this node to leave its cluster. The node leaves the Raft configuration first, and then the gossip pool. All
/// requests to leave that arrive meanwhile get the same answer.
/// </summary>
/// <param name="self">This node's id.</param>
/// <param name="serf">The gossip actor.</param>
/// <param name="logger">Where the node logs.</param>
internal sealed class LeaveRequests(NodeId self, IActorRef serf, ILogger logger)
{
    private readonly List<IActorRef> requesters = [];

    /// <summary>Whether the node is leaving. Once the node has left, the program that hosts the node stops it.</summary>
    public bool IsLeaving => requesters.Count > 0;

    /// <param name="requester">Gets a <see cref="LeaveEnded"/>.</param>
    /// <param name="consensus">
    /// The consensus actor, which removes the node from the Raft configuration; null if that configuration does not contain the node.
    /// </param>
    /// <param name="minVoters">See <see cref="LeaveCluster.MinVoters"/>.</param>
    public void Add(IActorRef requester, IActorRef? consensus, int minVoters = 0)
    {
        requesters.Add(requester);
        if (requesters.Count > 1)
        {
            return;
        }

        if (consensus is null)
        {
            serf.Tell(LeaveGossip.Instance);
        }
        else
        {
            consensus.Tell(new ChangeConfiguration(ConfigurationChange.ToRemove(self) with { MinVoters = minVoters }));
        }
    }

    /// <summary>Called when the node's removal from the Raft configuration has succeeded or been refused.</summary>
    public void OnRemovalEnded(ConfigurationChangeEnded message)
    {
        if (message.Refusal == ConfigurationRefusal.None)
        {
            serf.Tell(LeaveGossip.Instance);
            return;
        }

        Answer(new LeaveEnded(message));
        requesters.Clear();
    }

    /// <summary>Called when the node has left the gossip pool, which is the last step of leaving the cluster.</summary>
    public void OnLeft()
    {
        NodeLog.Left(logger);
        Answer(new LeaveEnded(Problem: null));
    }

    private void Answer(LeaveEnded outcome) => requesters.ForEach(requester => requester.Tell(outcome));
}
