using System.Collections.Concurrent;
using Keva.Journal;
using Keva.Journal.Events;
using Keva.Raft;

namespace Keva.Node.Recovery.Offline;

/// <summary>
/// Turns the journal's answers into tasks. Continuations never run on the journal's thread, which must not wait for them.
/// </summary>
internal sealed class JournalTasks : IJournalEvents
{
    private readonly ConcurrentDictionary<GroupId, TaskCompletionSource<IReadOnlyList<LogEvent>>> logs = [];
    private readonly ConcurrentDictionary<GroupId, TaskCompletionSource> written = [];
    private volatile StorageException? failure;

    /// <summary>Completes after the first write to the log of a Raft group.</summary>
    /// <exception cref="StorageException">The journal has failed.</exception>
    public Task WrittenAsync(GroupId group) => UnlessFailed(WriteOf(group).Task);

    /// <summary>Waits until the journal has replayed the log of a Raft group, and returns the log's events.</summary>
    /// <exception cref="StorageException">The journal has failed.</exception>
    public Task<IReadOnlyList<LogEvent>> LogOfAsync(GroupId group) => UnlessFailed(PendingLogOf(group).Task);

    public void Replayed(GroupId group, IReadOnlyList<LogEvent> events) => PendingLogOf(group).TrySetResult(events);

    public void Persisted(GroupId group, long sequence) => WriteOf(group).TrySetResult();

    public void Committed(JournalCommit commit)
    {
    }

    public void Deleted(GroupId group, long through)
    {
    }

    // A running node would let the journal retry. Here, fail at once: the operator can free up disk space and run the command again.
    public void Stalled(StorageProblem problem) => Fail(new StorageException(problem));

    public void Resumed()
    {
    }

    public void Failed(StorageProblem problem, Exception cause) => Fail(new StorageException(problem, cause));

    private TaskCompletionSource<IReadOnlyList<LogEvent>> PendingLogOf(GroupId group) =>
        logs.GetOrAdd(
            group, static _ => new TaskCompletionSource<IReadOnlyList<LogEvent>>(TaskCreationOptions.RunContinuationsAsynchronously));

    private TaskCompletionSource WriteOf(GroupId group) =>
        written.GetOrAdd(group, static _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

    // The journal may have failed before anybody waited for this answer.
    private T UnlessFailed<T>(T answer)
        where T : Task
    {
        if (failure is { } earlier)
        {
            Fail(earlier);
        }

        return answer;
    }

    private void Fail(StorageException exception)
    {
        var first = failure ??= exception;
        foreach (var log in logs.Values)
        {
            log.TrySetException(first);
        }

        foreach (var write in written.Values)
        {
            write.TrySetException(first);
        }
    }
}
