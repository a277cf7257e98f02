namespace Keva.Raft.Messages;

/// <summary>
/// A node reports the value of its revision counter to another node. Consensus does not use this message, and it belongs to no term.
/// </summary>
internal sealed record RevisionReading(long Revision) : RaftMessage(Term.Zero);
