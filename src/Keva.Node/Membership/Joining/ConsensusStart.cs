using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;

namespace Keva.Node.Membership.Joining;

/// <summary>
/// Starts consensus once the node is part of a cluster. A leader's lease assumes that this node votes for no other candidate for one
/// election timeout after hearing from the leader. That must hold even if this node restarts with a shorter timeout. So this class keeps on
/// disk the longest election timeout on which a leader may still rely.
/// </summary>
/// <param name="electionTimeout">The election timeout in the node's settings.</param>
/// <param name="identities">Stores the election timeout on which leaders may rely.</param>
/// <param name="node">The node's top-level actor, which starts consensus.</param>
/// <param name="self">The membership actor.</param>
/// <param name="timing">
/// The membership actor, for access to its timers. The timers exist only after the actor's constructor has run.
/// </param>
internal sealed class ConsensusStart(
    TimeSpan electionTimeout, IIdentityStore identities, IActorRef node, IActorRef self, IWithTimers timing)
{
    private ClusterEntered? waiting;

    /// <param name="entered">The message that tells the node's top-level actor to start consensus.</param>
    public void Begin(ClusterEntered entered)
    {
        var former = entered.FormerElectionTimeout;
        if (electionTimeout > former)
        {
            // The election timeout is longer than before the restart. Leaders rely on the new timeout as soon as consensus runs, so save
            // the new timeout before starting consensus.
            waiting = entered;
            Save();
            return;
        }

        node.Tell(entered);
        if (electionTimeout < former)
        {
            // The election timeout is shorter than before the restart. Save the new timeout only when this timer fires: by then, no leader
            // relies on the former timeout.
            timing.Timers.StartSingleTimer("lease", FormerLeaseExpired.Instance, former * 2);
        }
    }

    public void OnSaved(ElectionTimeoutSaved message)
    {
        message.Require();
        if (waiting is { } entered)
        {
            waiting = null;
            node.Tell(entered);
        }
    }

    public void OnFormerLeaseExpired() => Save();

    private void Save() =>
        identities.SetElectionTimeout(electionTimeout, problem => self.Tell(new ElectionTimeoutSaved(problem), ActorRefs.NoSender));
}

/// <summary>From the membership actor to itself: no leader relies on the former, longer election timeout any more.</summary>
internal sealed record FormerLeaseExpired
{
    public static readonly FormerLeaseExpired Instance = new();
}
