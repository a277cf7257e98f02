using Keva.Raft.Membership;

namespace Keva.Raft.Messages;

/// <summary>
/// A server asks the leader to begin a change of the configuration. Repeating the request does no harm, because a change describes the
/// desired result, not a difference from the current configuration.
/// </summary>
/// <param name="Term">The sender's term.</param>
/// <param name="RequestId">A number that the sender has chosen. The answer repeats this number.</param>
/// <param name="Change">The requested change.</param>
internal sealed record ForwardChange(Term Term, long RequestId, ConfigurationChange Change) : RaftMessage(Term);

/// <summary>
/// The answer to a <see cref="ForwardChange"/>. It says whether the change has begun. The requesting server usually sees in its own log
/// when the change is complete. But a server that is being removed may never get the entry that removes it, so the answer also says whether
/// the change is complete.
/// </summary>
/// <param name="Term">The sender's term.</param>
/// <param name="RequestId">The number of the request.</param>
/// <param name="Refusal">Why the change has not begun; <see cref="ConfigurationRefusal.None"/> if it has.</param>
/// <param name="Problem">An error message if the refusal is <see cref="ConfigurationRefusal.Invalid"/>; otherwise empty.</param>
/// <param name="IsComplete">Whether the committed configuration contains the change.</param>
internal sealed record ForwardChangeAnswer(Term Term, long RequestId, ConfigurationRefusal Refusal, string Problem, bool IsComplete)
    : RaftMessage(Term);

/// <summary>
/// A server asks the leader to hand over its leadership (§3.10). There is no answer; the sender sees the result when a new leader appears.
/// </summary>
/// <param name="Term">The sender's term.</param>
/// <param name="Target">The next leader. <see cref="NodeId.None"/> chooses the follower with the most entries.</param>
internal sealed record ForwardTransfer(Term Term, NodeId Target) : RaftMessage(Term);

/// <summary>
/// The leader tells a server that the server is no longer a member. The server might not know that, because a removed member gets no more
/// entries (§4.2.2).
/// </summary>
/// <param name="Term">The leader's term.</param>
/// <param name="AsOf">The last committed entry. The configuration at that entry does not contain the receiver.</param>
internal sealed record MembershipEnded(Term Term, EntryId AsOf) : RaftMessage(Term);
