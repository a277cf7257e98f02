using Akka.Actor;
using Akka.Persistence;
using Keva.Journal;
using Keva.Journal.Events;
using Keva.Journal.Storage;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;

namespace Keva.Node.Journaling.Sql;

/// <summary>
/// Wraps a journal of Akka.Persistence and adds the guarantees that consensus needs (see <see cref="JournalPlugin"/>). It passes on one
/// write at a time, and combines all writes that arrive meanwhile into the next write. It retries a failed write until the database has
/// stored it.
/// </summary>
internal sealed class SqlJournalActor : ReceiveActor, IWithTimers
{
    // The timeout for one request to the database. It is longer than the plugin's own timeout (see SqlJournal.ConfigurationOf).
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(30);

    // If there are no writes, this is how often the journal probes the database. A node must know whether its database works before it has
    // to vote.
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(5);

    private readonly SqlJournalSetup setup;
    private readonly IActorRef journal;
    private readonly SqlJournalQueue queue = new();
    private SqlStep? inFlight;
    private string? probeId;
    private int attempt;
    private int unconfirmedEvents;
    private TimeSpan startedAt;
    private bool isStalled;

    public SqlJournalActor(SqlJournalSetup setup)
    {
        this.setup = setup;
        journal = setup.Open(Context.System);
        Receive<WriteMessages>(OnWrite);
        Receive<ReplayMessages>(message =>
        {
            queue.Add(message);
            Continue();
        });
        Receive<DeleteMessagesTo>(message =>
        {
            queue.Add(message);
            Continue();
        });
        Receive<WriteMessageSuccess>(message => OnWritten(message.ActorInstanceId));
        Receive<WriteMessageFailure>(message => OnFailed(message.ActorInstanceId, message.Cause));
        Receive<WriteMessageRejected>(message =>
            throw new JournalFailedException($"{setup.Name} cannot keep the log: {message.Cause.Message}", message.Cause));
        Receive<Replayed>(OnReplayed);
        Receive<ReplayFailed>(message => OnFailed(message.Attempt, message.Cause));
        Receive<DeleteMessagesSuccess>(message => OnDeleted(message.ToSequenceNr));
        Receive<DeleteMessagesFailure>(message => OnNotDeleted(message.ToSequenceNr, message.Cause));
        Receive<StepTimedOut>(message => OnFailed(message.Attempt, new TimeoutException("the database does not answer")));
        Receive<RetryDue>(_ => Retry());
        Receive<ProbeDue>(_ => Probe());

        // These messages about whole batches can be ignored, because the plugin also reports the outcome of each single event.
        Receive<WriteMessagesSuccessful>(_ => { });
        Receive<WriteMessagesFailed>(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(ProbeDue), ProbeDue.Instance, ProbeInterval, ProbeInterval);

    protected override void PostStop() => setup.Tail.Dispose();

    private void OnWrite(WriteMessages message)
    {
        foreach (var write in message.Messages.Cast<AtomicWrite>())
        {
            setup.Counters.Enqueued();
            queue.Add(new QueuedSqlWrite(
                write.PersistenceId,
                (IReadOnlyList<IPersistentRepresentation>)write.Payload,
                message.PersistentActor,
                message.ActorInstanceId));
        }

        Continue();
    }

    private void Continue()
    {
        if (inFlight is null && queue.TakeNext() is { } next)
        {
            inFlight = next;
            Begin(next);
        }
    }

    private void Probe()
    {
        if (inFlight is null && probeId is not null)
        {
            inFlight = new SqlStep.Probe(probeId);
            Begin(inFlight);
        }
    }

    private void Begin(SqlStep step)
    {
        attempt++;
        startedAt = setup.Now();
        setup.Counters.RequestStarted();
        if (step is SqlStep.Write or SqlStep.Probe && setup.Files.FirstOrDefault(path => !File.Exists(path)) is { } missing)
        {
            OnFailed(attempt, new StorageException(StorageProblem.FileMissing(missing)));
            return;
        }

        switch (step)
        {
            case SqlStep.Write write:
                Timers.StartSingleTimer(nameof(StepTimedOut), new StepTimedOut(attempt), StepTimeout);
                inFlight = write with { Checked = 0 };
                unconfirmedEvents = write.Logs.Sum(log => log.Events.Count);
                journal.Tell(new WriteMessages([.. write.Logs.Select(log => new AtomicWrite([.. log.Events]))], Self, attempt));
                break;
            case SqlStep.Delete part:
                Timers.StartSingleTimer(nameof(StepTimedOut), new StepTimedOut(attempt), StepTimeout);
                journal.Tell(new DeleteMessagesTo(part.Request.PersistenceId, part.Through, Self));
                break;
            case SqlStep.Probe probe:
                StartReplay(probe.PersistenceId, (1, 0, 0));
                break;
            case SqlStep.Replay { Request: var request }:
                StartReplay(request.PersistenceId, (request.FromSequenceNr, request.ToSequenceNr, request.Max));
                break;
        }
    }

    private void StartReplay(string persistenceId, (long From, long To, long Most) range)
    {
        var number = attempt;
        Context.ActorOf(ActorProps.Create(() => new ReplayActor(journal, persistenceId, range, number)));
    }

    private void End()
    {
        inFlight = null;
        setup.Counters.RequestEnded();
        Timers.Cancel(nameof(StepTimedOut));
        if (isStalled && !queue.HasWrites)
        {
            isStalled = false;
            setup.Counters.Stalled(isStalled: false);
            Context.Parent.Tell(JournalResumed.Instance);
        }

        Continue();
    }

    private void OnWritten(int number)
    {
        if (number == attempt && inFlight is SqlStep.Write write && --unconfirmedEvents == 0)
        {
            Persisted(write.Logs);
            End();
        }
    }

    private void Persisted(IReadOnlyList<LogWrites> logs)
    {
        foreach (var log in logs)
        {
            setup.Tail.Acknowledge(JournalPlugin.GroupOf(log.PersistenceId), log.LastSequence);
        }

        var writes = logs.SelectMany(log => log.Writes).ToArray();
        var rows = logs.Sum(log => log.Events.Count);
        var bytes = logs.Sum(log => log.PayloadBytes);
        setup.Counters.Committed(new JournalCommit(writes.Length, rows, bytes, setup.Now() - startedAt, IsLast: !queue.HasWrites));
        foreach (var (_, events, writer, instance) in writes)
        {
            writer.Tell(WriteMessagesSuccessful.Instance);
            foreach (var written in events)
            {
                writer.Tell(new WriteMessageSuccess(written, instance));
            }
        }
    }

    private void OnFailed(int number, Exception cause)
    {
        if (number != attempt)
        {
            return;
        }

        if (inFlight is SqlStep.Delete part)
        {
            OnNotDeleted(part.Through, cause);
            return;
        }

        // Changing the attempt number makes this actor ignore any late answers to the current attempt.
        attempt++;
        setup.Counters.RequestEnded();
        Timers.Cancel(nameof(StepTimedOut));
        var problem = (cause as StorageException)?.Problem ?? DatabaseProblem.FromException(setup.Name, cause);
        if (!problem.IsTransient)
        {
            throw new JournalFailedException(problem.Message, new StorageException(problem, cause));
        }

        if (!isStalled)
        {
            isStalled = true;
            setup.Counters.Stalled(isStalled: true);
            Context.Parent.Tell(new JournalStalled(problem));
        }

        Timers.StartSingleTimer(nameof(RetryDue), RetryDue.Instance, setup.RetryInterval);
    }

    // A write that was reported as failed may still be in the database: the connection may have been lost before the answer arrived.
    private void Retry()
    {
        if (inFlight is SqlStep.Write write && write.Logs.ElementAtOrDefault(write.Checked) is { } log)
        {
            // Ask the journal to replay an empty range of events. Its answer still contains the number of the last stored event, which
            // shows whether the failed write reached the database.
            attempt++;
            StartReplay(log.PersistenceId, (log.LastSequence, log.LastSequence - 1, 0));
        }
        else
        {
            Begin(inFlight!);
        }
    }

    private void OnReplayed(Replayed message)
    {
        if (message.Attempt != attempt)
        {
            return;
        }

        if (inFlight is SqlStep.Replay { Request: var request })
        {
            Answer(request, message);
            probeId = request.PersistenceId;
            End();
        }
        else if (inFlight is SqlStep.Probe)
        {
            End();
        }
        else if (inFlight is SqlStep.Write write)
        {
            OnChecked(write, message.Highest);
        }
    }

    private void OnChecked(SqlStep.Write write, long highest)
    {
        var log = write.Logs[write.Checked];
        var isThere = highest >= log.LastSequence;
        if (isThere)
        {
            Persisted([log]);
        }

        inFlight = write = isThere ? write with { Logs = [.. write.Logs.Except([log])] } : write with { Checked = write.Checked + 1 };
        if (write.Logs.Count == 0)
        {
            End();
        }
        else
        {
            Retry();
        }
    }

    private void Answer(ReplayMessages request, Replayed replayed)
    {
        var group = JournalPlugin.GroupOf(request.PersistenceId);
        foreach (var found in replayed.Events)
        {
            var problem = found.Payload switch
            {
                UnreadableEvent unreadable => unreadable.Problem,
                LogEvent next when next.Sequence == found.SequenceNr => null,
                _ => "it is in the place of another",
            };
            if (problem is not null)
            {
                throw Damaged(found.SequenceNr, problem);
            }

            request.PersistentActor.Tell(new ReplayedMessage(found), ActorRefs.NoSender);
        }

        if (setup.Tail.Acknowledged.TryGetValue(group, out var acknowledged) && replayed.Highest < acknowledged)
        {
            throw Damaged(row: null, $"it ends at row {replayed.Highest} of group {group}, and rows up to {acknowledged} had been durable");
        }

        queue.SetDeletedThrough(request.PersistenceId, replayed.Events.Count > 0 ? replayed.Events[0].SequenceNr - 1 : replayed.Highest);
        request.PersistentActor.Tell(new RecoverySuccess(replayed.Highest));
    }

    private JournalFailedException Damaged(long? row, string problem)
    {
        var damage = new JournalCorruptException(setup.Name, row, problem);
        return new JournalFailedException(damage.Message, damage);
    }

    private void OnDeleted(long through)
    {
        if (inFlight is SqlStep.Delete part && part.Through == through)
        {
            setup.Counters.Deleted(part.Through - part.From);
            if (queue.OnDeleted(part))
            {
                part.Request.PersistentActor.Tell(new DeleteMessagesSuccess(part.Request.ToSequenceNr));
            }

            End();
        }
    }

    private void OnNotDeleted(long through, Exception cause)
    {
        if (inFlight is SqlStep.Delete part && part.Through == through)
        {
            queue.DropDeletion();
            part.Request.PersistentActor.Tell(new DeleteMessagesFailure(cause, part.Request.ToSequenceNr));
            End();
        }
    }

    private sealed record StepTimedOut(int Attempt);

    private sealed record ProbeDue
    {
        public static readonly ProbeDue Instance = new();
    }

    private sealed record RetryDue
    {
        public static readonly RetryDue Instance = new();
    }
}

/// <summary>The dependencies and settings of a <see cref="SqlJournalActor"/>.</summary>
/// <param name="Name">The journal's name in error messages.</param>
/// <param name="Open">Finds the journal of Akka.Persistence.</param>
/// <param name="Tail">Records, outside of the database, which events were acknowledged. Owned by the actor.</param>
/// <param name="RetryInterval">How long to wait before retrying a failed request to the database.</param>
/// <param name="Counters">Receives the journal's statistics.</param>
/// <param name="Now">Returns the monotonic time.</param>
internal sealed record SqlJournalSetup(
    string Name, Func<ActorSystem, IActorRef> Open, TailFile Tail, TimeSpan RetryInterval, JournalCounters Counters, Func<TimeSpan> Now)
{
    /// <summary>The files without which the node could not start again. The journal takes no writes while one is missing.</summary>
    public IReadOnlyList<string> Files { get; init; } = [];
}
