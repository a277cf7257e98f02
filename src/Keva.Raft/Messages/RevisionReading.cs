namespace Keva.Raft.Messages;

/// <summary>
/// A node tells another node how far its counter of revisions has come. Consensus does not use this message, and it belongs to no term.
/// </summary>
internal sealed record RevisionReading(long Revision) : RaftMessage(Term.Zero);
