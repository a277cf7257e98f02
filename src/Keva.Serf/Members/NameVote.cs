using Keva.Serf.Queries;
using Keva.Serf.Wire;

namespace Keva.Serf.Members;

/// <summary>
/// Counts the votes if two nodes use the same name. Each member reports the address that it has stored for the name.
/// </summary>
internal sealed class NameVote(SerfContext context) : IQueryObserver
{
    private int answers;
    private int inFavour;

    /// <summary>Called when the vote is over.</summary>
    public required Action<NameVoteResult> Decided { get; init; }

    public void OnAcknowledged(QueryId query, string from)
    {
        // The vote asks for no acknowledgements.
    }

    public void OnAnswered(QueryId query, string from, byte[] payload)
    {
        try
        {
            if (payload is not [(byte)SerfMessageType.ConflictResponse, ..]
                || SerfDecoder.Decode(payload) is not ConflictResponseMessage response)
            {
                return;
            }

            answers++;
            var self = context.Memberlist.Self;
            if (response.Member is { Address: { } address } member && self.HasAddress(address, member.Port))
            {
                inFavour++;
            }
        }
        catch (MalformedMessageException)
        {
            // Ignore a vote that cannot be read.
        }
    }

    public void OnFinished(QueryId query, int acknowledgements, int received) => Decided(new NameVoteResult(answers, inFavour));
}

/// <summary>The result of a vote on a name.</summary>
/// <param name="Answers">How many members voted.</param>
/// <param name="InFavour">How many members have this node's address stored for the name.</param>
internal readonly record struct NameVoteResult(int Answers, int InFavour)
{
    public bool IsWon => InFavour >= Answers / 2 + 1;
}
