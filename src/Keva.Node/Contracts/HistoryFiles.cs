namespace Keva.Node.Contracts;

/// <summary>Two small files of the working directory, as they were when the node started.</summary>
/// <param name="Quarantine">The content of the file <see cref="QuarantineName"/>; empty if there is none.</param>
/// <param name="Committed">The content of the file <see cref="CommittedName"/>; empty if there is none.</param>
/// <param name="TryWriteCommitted">Begins to overwrite that file's start, without a sync. Returns false while it is still busy.</param>
internal sealed record HistoryFiles(string Quarantine, string Committed, Func<string, bool> TryWriteCommitted)
{
    public const string QuarantineName = "quarantine";
    public const string CommittedName = "committed";
}
