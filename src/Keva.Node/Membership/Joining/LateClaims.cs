using Akka.Actor;
using Keva.Journal.Directories;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Raft.Membership;

namespace Keva.Node.Membership.Joining;

/// <summary>
/// Handles the claims that reach a node after it has entered a cluster. If the members of its former cluster were down or cut off while
/// the node listened, the node has founded a second cluster by mistake. Such a node stops, and stays stopped after a restart. Any other
/// node only warns, because an operator has asked for its cluster, or has added members to it.
/// </summary>
/// <param name="self">The membership actor.</param>
internal sealed class LateClaims(MembershipActorSetup setup, IActorRef self)
{
    private bool isImplicitFounder;
    private bool isOnlyMember;

    /// <summary>Called when the node enters its cluster, also after a restart.</summary>
    /// <exception cref="NodeClaimedException">The node was claimed before this start.</exception>
    public void Begin(NodeIdentity identity)
    {
        isImplicitFounder = identity.ImplicitFounding is not null;
        if (setup.Options.IsNewCluster)
        {
            ConfirmCluster();
        }
        else if (identity.ImplicitFounding is { ClaimedBy: { } address })
        {
            throw new NodeClaimedException(address, setup.Options.Identity);
        }
    }

    public void OnConfiguration(ClusterConfiguration configuration)
    {
        isOnlyMember = configuration.Members.Length == 1;
        if (configuration.Members.Length > 1)
        {
            ConfirmCluster();
        }
    }

    public void OnClaim(ClaimReceived claim)
    {
        if (!setup.Options.MayBeClaimedBy(claim.Remote))
        {
            return;
        }

        setup.Founding.RecordClaim(claim.Remote.Name, claim.Address, setup.Clock.GetElapsedTime(0));
        if (claim.IsAdmitted && isImplicitFounder && isOnlyMember)
        {
            // The node stops even if the write fails.
            isImplicitFounder = false;
            var saved = new ClaimSaved(claim.Remote.PeerAddress);
            setup.Identities.SetImplicitFounding(new ImplicitFounding(saved.Address), _ => self.Tell(saved, ActorRefs.NoSender));
        }
    }

    // If the write fails, the next start repeats it.
    private void ConfirmCluster()
    {
        if (isImplicitFounder)
        {
            isImplicitFounder = false;
            setup.Identities.SetImplicitFounding(founding: null, static _ => { });
        }
    }
}

/// <summary>From the membership actor to itself: the node has recorded that the member at this address claims it, and must stop.</summary>
internal sealed record ClaimSaved(string Address);
