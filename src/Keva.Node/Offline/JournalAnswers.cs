using System.Collections.Concurrent;
using Keva.Journal;
using Keva.Journal.Events;
using Keva.Raft;

namespace Keva.Node.Offline;

/// <summary>
/// Turns the journal's answers into tasks. Continuations never run on the journal's thread, which must not wait for them.
/// </summary>
internal sealed class JournalAnswers : IJournalEvents
{
    private readonly ConcurrentDictionary<GroupId, TaskCompletionSource<IReadOnlyList<LogEvent>>> logs = [];
    private readonly ConcurrentDictionary<GroupId, TaskCompletionSource> written = [];
    private readonly TaskCompletionSource<StorageException> failed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes after the first write to the log of a Raft group.</summary>
    /// <exception cref="StorageException">The journal has failed.</exception>
    public Task WrittenAsync(GroupId group) => UnlessFailedAsync(WriteOf(group).Task);

    /// <summary>Waits until the journal has replayed the log of a Raft group, and returns the log's events.</summary>
    /// <exception cref="StorageException">The journal has failed.</exception>
    public async Task<IReadOnlyList<LogEvent>> LogOfAsync(GroupId group)
    {
        var log = Of(group).Task;
        await UnlessFailedAsync(log);
        return await log;
    }

    public void Replayed(GroupId group, IReadOnlyList<LogEvent> events) => Of(group).TrySetResult(events);

    public void Persisted(GroupId group, long sequence) => WriteOf(group).TrySetResult();

    public void Committed(JournalCommit commit)
    {
    }

    public void Deleted(GroupId group, long through)
    {
    }

    // A running node would let the journal retry. Here, fail at once: the operator can free up disk space and run the command again.
    public void Stalled(StorageProblem problem) => failed.TrySetResult(new StorageException(problem));

    public void Resumed()
    {
    }

    public void Failed(StorageProblem problem, Exception cause) => failed.TrySetResult(new StorageException(problem, cause));

    private TaskCompletionSource<IReadOnlyList<LogEvent>> Of(GroupId group) =>
        logs.GetOrAdd(
            group, static _ => new TaskCompletionSource<IReadOnlyList<LogEvent>>(TaskCreationOptions.RunContinuationsAsynchronously));

    private TaskCompletionSource WriteOf(GroupId group) =>
        written.GetOrAdd(group, static _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

    private async Task UnlessFailedAsync(Task answer)
    {
        if (await Task.WhenAny(answer, failed.Task) != answer)
        {
            throw await failed.Task;
        }
    }
}
