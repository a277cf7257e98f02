using Keva.Journal.Directories;

namespace Keva.Journal;

/// <summary>
/// The journal is damaged: a row is torn, changed or missing, or the file is not a journal. The node must not use the undamaged part of the
/// journal to take part in Raft, because the journal may have lost a vote or an acknowledged entry.
/// </summary>
/// <param name="file">The damaged file.</param>
/// <param name="row">The number of the damaged row, if it is known.</param>
/// <param name="damage">What is wrong, as a clause without a full stop.</param>
internal sealed class JournalCorruptException(string file, long? row, string damage, Exception? inner = null)
    : StorageException(new StorageProblem(StorageProblemKind.Corrupt, Describe(file, row, damage)), inner)
{
    public string File { get; } = file;

    public long? Row { get; } = row;

    private static string Describe(string file, long? row, string damage) =>
        $"{file}{(row is { } number ? $", row {number}" : "")}: {damage}. The node refuses to vote on a damaged journal. "
        + $"Check the disk. Then {NodeReplacement.Advice}.";
}
