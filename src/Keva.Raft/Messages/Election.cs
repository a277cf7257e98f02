namespace Keva.Raft.Messages;

/// <summary>
/// Asks another server whether it would vote for the sender (§9.6). <see cref="RaftMessage.Term"/> is the term in which the sender would
/// campaign: its current term plus one. The request changes no server's term.
/// </summary>
internal sealed record PreVoteRequest(Term Term, EntryId LastEntry) : RaftMessage(Term);

/// <summary>
/// The answer to a <see cref="PreVoteRequest"/>. If the pre-vote is granted, <see cref="RaftMessage.Term"/> is the term from the request.
/// If the pre-vote is refused, the term is the answering server's own term.
/// </summary>
internal sealed record PreVoteResponse(Term Term, bool Granted) : RaftMessage(Term);

/// <summary>
/// RequestVote (§3.4). <paramref name="LeadershipTransfer"/> is true if the leader has asked the candidate to campaign (§3.10). Servers
/// then consider voting for the candidate even if they have heard from that leader recently.
/// </summary>
internal sealed record VoteRequest(Term Term, EntryId LastEntry, bool LeadershipTransfer) : RaftMessage(Term);

/// <summary>Answer to <see cref="VoteRequest"/>.</summary>
internal sealed record VoteResponse(Term Term, bool Granted) : RaftMessage(Term);

/// <summary>The leader asks the receiver to campaign at once (§3.10).</summary>
internal sealed record TimeoutNow(Term Term) : RaftMessage(Term);
