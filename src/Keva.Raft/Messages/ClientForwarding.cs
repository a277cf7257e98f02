namespace Keva.Raft.Messages;

/// <summary>
/// A node that is not a member of a group forwards a client's request to a member. Consensus does not use this message, and it belongs to
/// no term.
/// </summary>
/// <param name="Number">A number that the sender has chosen. The answer repeats this number.</param>
/// <param name="Content">The request. It is opaque to Raft.</param>
internal sealed record ClientRequest(long Number, ReadOnlyMemory<byte> Content) : RaftMessage(Term.Zero);

/// <summary>The answer to a <see cref="ClientRequest"/>. Like every message, it may get lost.</summary>
/// <param name="Number">The number of the request.</param>
/// <param name="Content">The answer. It is opaque to Raft.</param>
internal sealed record ClientAnswer(long Number, ReadOnlyMemory<byte> Content) : RaftMessage(Term.Zero);
