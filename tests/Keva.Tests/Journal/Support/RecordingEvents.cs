using Keva.Journal;
using Keva.Raft;
using Keva.Raft.Driver;

namespace Keva.Tests.Journal.Support;

/// <summary>Records a journal's events, and lets a test wait for them.</summary>
internal sealed class RecordingEvents
{
    private readonly object gate = new();
    private readonly List<string> received = [];
    private readonly SortedDictionary<GroupId, RecoveredLog> recovered = [];
    private readonly List<(GroupId Group, long Sequence)> persisted = [];
    private readonly List<JournalCommit> commits = [];

    public IReadOnlyList<string> Received => Locked(() => received.ToArray());

    public IReadOnlyDictionary<GroupId, RecoveredLog> RecoveredLogs => Locked(() => recovered.ToDictionary());

    public IReadOnlyList<(GroupId Group, long Sequence)> PersistedWrites => Locked(() => persisted.ToArray());

    public IReadOnlyList<JournalCommit> Commits => Locked(() => commits.ToArray());

    /// <summary>The last event that was reported as deleted.</summary>
    public long DeletedThrough { get; private set; }

    public StorageProblem? Stall { get; private set; }

    public int StallCount { get; private set; }

    public int ResumeCount { get; private set; }

    public Exception? Failure { get; private set; }

    public StorageProblem? FailureProblem { get; private set; }

    public void Recovered(GroupId group, RecoveredLog log) => Record("recovered", () => recovered[group] = log);

    public void Persisted(GroupId group, long sequence) => Record($"persisted {group}/{sequence}", () => persisted.Add((group, sequence)));

    public void Deleted(GroupId group, long through) => Record($"deleted {group}/{through}", () => DeletedThrough = through);

    public void Committed(JournalCommit commit) => Record("committed", () => commits.Add(commit));

    public void Stalled(StorageProblem problem) => Record("stalled", () =>
    {
        Stall = problem;
        StallCount++;
    });

    public void Resumed() => Record("resumed", () => ResumeCount++);

    public void Failed(StorageProblem problem, Exception cause) => Record("failed", () =>
    {
        FailureProblem = problem;
        Failure = cause;
    });

    /// <summary>Waits until the recorded events satisfy the condition. Returns false if the deadline passes.</summary>
    public bool Wait(Func<RecordingEvents, bool> condition, TimeSpan deadline)
    {
        var end = DateTime.UtcNow + deadline;
        lock (gate)
        {
            while (!condition(this))
            {
                var left = end - DateTime.UtcNow;
                if (left <= TimeSpan.Zero || !Monitor.Wait(gate, left))
                {
                    return condition(this);
                }
            }

            return true;
        }
    }

    private void Record(string what, Action note)
    {
        lock (gate)
        {
            received.Add(what);
            note();
            Monitor.PulseAll(gate);
        }
    }

    private T Locked<T>(Func<T> read)
    {
        lock (gate)
        {
            return read();
        }
    }
}
