using Keva.Raft;

namespace Keva.Journal.Rows;

/// <summary>
/// The rows of one write, with their row numbers already assigned. If an insertion fails, the same rows can be inserted again.
/// </summary>
/// <param name="Rows">The rows in order; at least one.</param>
internal sealed record PreparedWrite(GroupId Group, JournalRow[] Rows)
{
    public long PayloadBytes { get; } = Rows.Sum(row => (long)row.Event.Payload.Length);

    public long FirstRow => Rows[0].Number;

    public long LastSequence => Rows[^1].Event.Sequence;
}

/// <summary>
/// Rows of one group to delete: from <paramref name="FirstRow"/> up to, but not including, <paramref name="EndRow"/>.
/// </summary>
internal readonly record struct RowDeletion(GroupId Group, long FirstRow, long EndRow)
{
    /// <summary>Whether the journal contains nothing of the group afterwards.</summary>
    public bool EndsGroup { get; init; }
}
