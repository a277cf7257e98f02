using System.Net;
using System.Text;
using Keva.Serf.Queries;

namespace Keva.Serf.Members;

/// <summary>
/// Settles a conflict if another node uses this node's name. The members vote: each reports the address that it has stored for the name. If
/// this node loses the vote, it contacts the address of the other node that claims the name. If a node with the same name answers there,
/// this node shuts down. HashiCorp's Serf agent shuts down without that check. Keva makes the check so that a node can restart at a new
/// address. Such a node loses the vote, because the members still remember its old address.
/// </summary>
internal sealed class NameConflictResolver(SerfContext context, SentQueries queries)
{
    private bool isOpen;

    /// <summary>Called if the name belongs to the other node.</summary>
    public required Action NameLost { get; init; }

    /// <param name="other">The address at which the other node is said to be.</param>
    public void OnClaimed(IPEndPoint other)
    {
        if (isOpen)
        {
            return;
        }

        isOpen = true;
        var vote = new NameVote(context) { Decided = result => OnVoted(result, other) };
        queries.Start(InternalQueries.Conflict, Encoding.UTF8.GetBytes(context.Options.Name), QueryParameters.Default, vote);
    }

    private void OnVoted(NameVoteResult result, IPEndPoint other)
    {
        if (result.IsWon)
        {
            isOpen = false;
            return;
        }

        context.Memberlist.PingOverTcp(other, context.Options.Name, isThere => OnAsked(isThere, result));
    }

    private void OnAsked(bool isThere, NameVoteResult result)
    {
        isOpen = false;
        if (isThere)
        {
            context.Outbox.Add(new NameConflictLost(result.Answers, result.InFavour));
            NameLost();
            return;
        }

        // No node with this name runs at the other address. But the other members do not accept this node's address until they also notice
        // that nobody answers at the other address. So this node announces itself to one member again, with a push/pull. If that member
        // still has the other address for the name, it reports the conflict again, and a new vote begins.
        context.Timers.Schedule(context.Options.Timing.ProbeInterval, context.Memberlist.SyncState);
    }
}
