using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Store;

namespace Keva.Node.Group.Expiry;

/// <summary>
/// Lets a leader remove the records that have expired while nobody led, before it serves. Only an entry in the log removes an expired
/// record, so until then a read would return such a record, and a write could revive it.
/// </summary>
internal sealed class OverdueRecords
{
    private const int MaxRecordsInRound = 10 * ExpiredRecords.MaxBatchSize;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private CountOverdue? query;
    private LogIndex awaitedIndex;
    private TimeSpan retryAt;
    private bool isLastRound;

    public bool AreGone { get; private set; }

    /// <summary>Call this when a term begins, and after a pause.</summary>
    /// <param name="last">The end of the log. Any entry may give a record a deadline, so the store must apply all of them first.</param>
    public void Begin(LogIndex last)
    {
        AreGone = false;
        isLastRound = false;
        query = null;
        awaitedIndex = last;
    }

    /// <summary>Returns the next query for the store; null if there is none now.</summary>
    /// <param name="logTime">The time that the leader stamps on commands.</param>
    public CountOverdue? Next(LogIndex applied, LogIndex last, long logTime, TimeSpan now)
    {
        if (AreGone || query is not null)
        {
            return null;
        }

        if (applied >= awaitedIndex && isLastRound)
        {
            AreGone = true;
            return null;
        }

        var wasRefused = last < awaitedIndex && now >= retryAt;
        return applied >= awaitedIndex || wasRefused ? query = new CountOverdue(logTime, MaxRecordsInRound) : null;
    }

    /// <summary>Returns how many expiry commands the leader must append now.</summary>
    public int OnCounted(OverdueCounted answer, LogIndex last, TimeSpan now)
    {
        if (!ReferenceEquals(answer.Request, query))
        {
            return 0;
        }

        var commands = (answer.Count + ExpiredRecords.MaxBatchSize - 1) / ExpiredRecords.MaxBatchSize;
        query = null;
        awaitedIndex = last + commands;
        retryAt = now + RetryInterval;

        // More records expire all the time, so a count of zero may never come.
        isLastRound = answer.Count < MaxRecordsInRound;
        AreGone = commands == 0;
        return commands;
    }
}
