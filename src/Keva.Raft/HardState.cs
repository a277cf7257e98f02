namespace Keva.Raft;

/// <summary>
/// What a server must have on disk before it answers a remote procedure call (§3.4, figure 3.1): its term, and its vote
/// in that term. The vote is <see cref="NodeId.None"/> if the server has not voted.
/// </summary>
internal readonly record struct HardState(Term Term, NodeId VotedFor)
{
    public static readonly HardState Initial = new(Term.Zero, NodeId.None);
}
