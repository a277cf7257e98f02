namespace Keva.Raft.Messages;

/// <summary>
/// A message from one server to another about one group. <see cref="Term"/> is the sender's term, except in the two pre-vote messages,
/// whose documentation says what the term means there.
/// </summary>
internal abstract record RaftMessage(Term Term)
{
    /// <summary>The identity of the term, in a message that a leader sends to its follower; 0 if it is unknown.</summary>
    internal ulong TermIdentity { get; init; }
}
