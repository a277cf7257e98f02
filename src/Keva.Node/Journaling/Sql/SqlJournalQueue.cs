using Akka.Actor;
using Akka.Persistence;
using Keva.Journal.Events;

namespace Keva.Node.Journaling.Sql;

/// <summary>One request to the database. The database gets one request at a time.</summary>
internal closed record SqlStep
{
    /// <summary>The writes of several logs. The plugin promises atomicity only for each log.</summary>
    /// <param name="Checked">After a failure: the first so many logs are known to lack their writes.</param>
    public sealed record Write(IReadOnlyList<LogWrites> Logs, int Checked = 0) : SqlStep;

    public sealed record Replay(ReplayMessages Request) : SqlStep;

    /// <summary>A request that only checks whether the database answers.</summary>
    public sealed record Probe(string PersistenceId) : SqlStep;

    /// <summary>One part of a deletion.</summary>
    public sealed record Delete(DeleteMessagesTo Request, long From, long Through) : SqlStep;
}

/// <summary>Writes of one log that become durable together.</summary>
internal sealed record LogWrites(string PersistenceId, IReadOnlyList<QueuedSqlWrite> Writes)
{
    public IReadOnlyList<IPersistentRepresentation> Events { get; } = [.. Writes.SelectMany(write => write.Events)];

    public long PayloadBytes { get; } = Writes.Sum(write => write.PayloadBytes);

    public long LastSequence => Events[^1].SequenceNr;
}

/// <summary>A write as the journal received it, with the actor that waits for the answer.</summary>
internal sealed record QueuedSqlWrite(string PersistenceId, IReadOnlyList<IPersistentRepresentation> Events, IActorRef Writer, int Instance)
{
    public long PayloadBytes { get; } = Events.Sum(written => (long)((LogEvent)written.Payload).Payload.Length);
}

/// <summary>
/// Decides which request the database gets next. Replays go first. Writes come next, and waiting writes are combined into one request. A
/// deletion is split into small parts, which alternate with the write requests.
/// </summary>
internal sealed class SqlJournalQueue
{
    // Writes are combined into one request up to these limits, which are low enough that the SQL statement runs quickly. A single write may
    // exceed the limits.
    private const int MaxEvents = 200;
    private const long MaxBytes = 1 << 20;

    // Events are deleted in batches of this size. The batches are small because a write may have to wait for the current batch to finish.
    private const int DeleteBatchSize = 200;

    private readonly Queue<ReplayMessages> replays = new();
    private readonly Queue<QueuedSqlWrite> writes = new();
    private readonly Queue<DeleteMessagesTo> deletions = new();

    // For each log, the last event that is known to be deleted.
    private readonly Dictionary<string, long> deleted = [with(StringComparer.Ordinal)];
    private bool wasDeletion;

    public bool HasWrites => writes.Count > 0;

    public void Add(ReplayMessages request) => replays.Enqueue(request);

    public void Add(QueuedSqlWrite write) => writes.Enqueue(write);

    public void Add(DeleteMessagesTo request) => deletions.Enqueue(request);

    /// <summary>Notes that the log's first event is the one after <paramref name="sequence"/>.</summary>
    public void SetDeletedThrough(string persistenceId, long sequence) => deleted[persistenceId] = sequence;

    /// <summary>The next request; null if there is none.</summary>
    public SqlStep? TakeNext()
    {
        if (replays.TryDequeue(out var replay))
        {
            return new SqlStep.Replay(replay);
        }

        if (deletions.TryPeek(out var deletion) && (writes.Count == 0 || !wasDeletion))
        {
            wasDeletion = true;
            return PartOf(deletion);
        }

        wasDeletion = false;
        return writes.Count > 0 ? TakeWrites() : null;
    }

    /// <summary>Returns whether this was the last part of the deletion.</summary>
    public bool OnDeleted(SqlStep.Delete part)
    {
        deleted[part.Request.PersistenceId] = part.Through;
        if (part.Through < part.Request.ToSequenceNr)
        {
            return false;
        }

        deletions.Dequeue();
        return true;
    }

    /// <summary>Drops a failed deletion. There is no retry, because the next deletion includes the same events.</summary>
    public void DropDeletion() => deletions.Dequeue();

    private SqlStep.Delete PartOf(DeleteMessagesTo request)
    {
        var from = deleted.GetValueOrDefault(request.PersistenceId);
        return new SqlStep.Delete(request, from, Math.Max(from, Math.Min(request.ToSequenceNr, from + DeleteBatchSize)));
    }

    private SqlStep.Write TakeWrites()
    {
        var first = writes.Dequeue();
        var taken = new List<QueuedSqlWrite> { first };
        var events = first.Events.Count;
        var bytes = first.PayloadBytes;
        while (writes.TryPeek(out var next)
            && (events += next.Events.Count) <= MaxEvents
            && (bytes += next.PayloadBytes) <= MaxBytes)
        {
            taken.Add(writes.Dequeue());
        }

        return new SqlStep.Write(
            [.. taken.GroupBy(write => write.PersistenceId, StringComparer.Ordinal).Select(log => new LogWrites(log.Key, [.. log]))]);
    }
}
