using Keva.Journal;
using Keva.Journal.Events;
using Keva.Raft;
using Keva.Raft.Driver;

namespace Keva.Node.Recovery.Offline;

/// <summary>The journal of a stopped node.</summary>
/// <param name="path">The journal's main file.</param>
/// <param name="open">Opens the journal, given the path of its file.</param>
internal sealed class StoppedJournal(string path, Func<string, IJournalEvents, IJournal> open) : IDisposable
{
    private readonly JournalTasks answers = new();
    private readonly Dictionary<GroupId, GroupLedger> ledgers = [];
    private IJournal? journal;

    /// <summary>Whether a write has begun.</summary>
    public bool IsChanged { get; private set; }

    /// <summary>Opens the journal for a short-lived CLI command, without reserving disk space.</summary>
    public static IJournal Open(string path, IJournalEvents events) =>
        SqliteJournal.Open(path, events, new JournalOptions { ReserveBytes = 0 });

    /// <summary>Reads the log of a group. Call this once for each group.</summary>
    /// <exception cref="IOException">The journal is damaged, or cannot be read.</exception>
    public async Task<RecoveredLog> ReadAsync(GroupId group)
    {
        journal ??= open(path, answers);
        journal.Replay(group);
        var ledger = new GroupLedger(group, path);
        foreach (var next in await answers.LogOfAsync(group))
        {
            ledger.Replay(next);
        }

        ledgers.Add(group, ledger);
        return ledger.FinishReplay();
    }

    /// <summary>Writes to the log of a group. The caller must have read that log first. Call this only once for each group.</summary>
    /// <exception cref="StorageException">The journal cannot be written.</exception>
    public Task WriteAsync(JournalWrite write)
    {
        IsChanged = true;
        journal!.Write(new EventWrite(write.Group, ledgers[write.Group].Write(write)));
        return answers.WrittenAsync(write.Group);
    }

    public void Dispose()
    {
        journal?.Dispose();
        journal = null;
    }
}
