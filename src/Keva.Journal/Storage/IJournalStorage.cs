using Keva.Journal.Rows;

namespace Keva.Journal.Storage;

/// <summary>
/// Stores the rows of the journal. Only the journal's thread uses it. Every failure is a
/// <see cref="StorageException"/>. If the problem is transient, the call has changed nothing.
/// </summary>
internal interface IJournalStorage : IDisposable
{
    /// <summary>Passes every row to the ledger, in order. The ledger checks that no row is missing.</summary>
    /// <exception cref="JournalCorruptException">Rows are damaged or missing.</exception>
    void Replay(JournalLedger ledger);

    /// <summary>
    /// Inserts the rows of the writes, and deletes the rows of <paramref name="deletion"/>, in one transaction. Returns when the
    /// transaction is durable. The deletion may stop early, so that it does not delay the writes. The result is the number of the first row
    /// that it did not delete.
    /// </summary>
    long Commit(IReadOnlyList<PreparedWrite> writes, RowDeletion? deletion);

    /// <summary>Does housekeeping between two transactions.</summary>
    /// <param name="isIdle">True if no request is waiting. If false, the method does only urgent work.</param>
    void Maintain(bool isIdle);

    /// <summary>Tests whether the disk accepts writes: makes a file slightly longer, syncs it, and shortens it again.</summary>
    void Probe();

    /// <summary>Frees as much space as possible. Called when the disk is full.</summary>
    void ReclaimSpace();

    /// <summary>Returns a part of the file's unused space to the file system. Returns false if there is nothing worth returning.</summary>
    /// <param name="isUrgent">Whether the disk is full. If not, the file keeps some free space for the next rows.</param>
    bool TryShrink(bool isUrgent);

    /// <summary>Forbids all further writes, including those that closing the file would cause.</summary>
    void Abandon();
}
