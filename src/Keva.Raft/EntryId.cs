namespace Keva.Raft;

/// <summary>
/// The index and the term of an entry. If two logs contain the same id, they are identical up to and including that entry (Log Matching
/// Property, §3.5).
/// </summary>
internal readonly record struct EntryId(LogIndex Index, Term Term)
{
    public static readonly EntryId Zero = new(LogIndex.Zero, Term.Zero);

    /// <summary>
    /// §3.6.1: the log with the later last term is more up to date. If the last terms are equal, the longer log is more up to date.
    /// </summary>
    public bool IsAtLeastAsUpToDateAs(EntryId other) =>
        Term > other.Term || (Term == other.Term && Index >= other.Index);

    public override string ToString() => $"{Index}@{Term}";
}
