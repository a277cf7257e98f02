using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group.State;
using Keva.Node.Routing.Forwarding;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>Asks a node for a page from its own replica of a group. The answer is a <see cref="ListOutcome"/>.</summary>
internal sealed record ListReplica(uint Group, ClientListing Listing);

/// <summary>Reaches the replicas, on all nodes, that keep the moments of lists.</summary>
/// <param name="findForwarder">Returns null while the node starts.</param>
internal sealed class MomentKeepers(Func<IActorRef?> findForwarder, ClusterViewHolder views, TimeProvider clock)
{
    // Every node has a replica of group 0, but if a few of them lack a moment, so do the others.
    private const int MaxAsked = 4;

    // A member that hangs must leave time for the next one.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>Whether all members keep moments. If one does not, the next page may reach that member, and fail.</summary>
    public bool AreOnAllMembers => LocalCapabilities.IsCommon(NodeAbilities.KeptMoments, views.Current);

    /// <summary>Tells every node, so that any node can serve the next page, also after this node has failed.</summary>
    public void Announce(KeepMoment moment)
    {
        var forwarder = findForwarder();
        foreach (var member in views.Current.Members)
        {
            forwarder?.Tell(new AskMember(member.Id, moment), ActorRefs.NoSender);
        }
    }

    /// <summary>
    /// Asks the group's replicas on other nodes for a page whose moment one replica lacks, for example because it has restarted. Returns
    /// null if none has the page.
    /// </summary>
    public async Task<ListOutcome?> AskOthersAsync(RaftGroup group, KeyRange range, ReadConsistency consistency)
    {
        if (findForwarder() is not { } forwarder)
        {
            return null;
        }

        var view = views.Current;
        var members = group.Record is { } space ? SpaceMembers.Possible(space).Select(view.FindMember).OfType<MemberView>() : view.Members;
        var request = new ListReplica(group.Number, new ClientListing(range, consistency));
        foreach (var member in members.Where(one => one.Id != view.Self).OrderBy(one => one.Status != MemberStatus.Up).Take(MaxAsked))
        {
            var page = await forwarder.AskWithinAsync<ListOutcome>(new AskMember(member.Id, request), Timeout, clock);
            if (page is { Error: null })
            {
                return page;
            }
        }

        return null;
    }
}
