using Akka.Actor;
using Akka.Persistence;
using Keva.Journal;
using Keva.Journal.Events;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Raft;

namespace Keva.Node.Journaling;

/// <summary>
/// Keva's own journal plugin. It understands the messages of Akka.Persistence's journals and passes them to an <see cref="IJournal"/>,
/// which has a thread of its own. It stores only Keva's logs. It does not derive from <c>AsyncWriteJournal</c>, because that class answers
/// through tasks. Answering through tasks takes five times as long as answering directly, and the simulator cannot control tasks.
/// </summary>
internal sealed class KevaJournalActor : UntypedActor
{
    private readonly IJournal journal;

    // Writes that the journal has received and that are not durable yet, in order.
    private readonly Queue<Write> writing = new();
    private readonly Queue<ReplayMessages> replaying = new();
    private readonly List<DeleteMessagesTo> deleting = [];

    private KevaJournalActor(Func<IJournalEvents, IJournal> open)
    {
        journal = open(new EventRelay(Self));
    }

    protected override void OnReceive(object received)
    {
        switch (received)
        {
            case WriteMessages message: OnWrite(message); break;
            case ReplayMessages message: OnReplay(message); break;
            case DeleteMessagesTo message: OnDelete(message); break;
            case Persisted message: OnPersisted(message); break;
            case Replayed message: OnReplayed(message); break;
            case Deleted message: OnDeleted(message); break;
            case JournalStalled or JournalResumed: Context.Parent.Forward(received); break;
            case Failed message: throw new JournalFailedException(message.Problem.Message, message.Cause);
            default: Unhandled(received); break;
        }
    }

    /// <param name="open">
    /// Opens the journal, which sends its reports to the given <see cref="IJournalEvents"/>. The owner of the journal must close it after
    /// the actors have stopped.
    /// </param>
    public static Props PropsOver(Func<IJournalEvents, IJournal> open) => ActorProps.Create(() => new KevaJournalActor(open));

    private void OnWrite(WriteMessages message)
    {
        foreach (var write in message.Messages.Cast<AtomicWrite>())
        {
            var events = (IReadOnlyList<IPersistentRepresentation>)write.Payload;
            writing.Enqueue(new Write(events, message.PersistentActor, message.ActorInstanceId));
            journal.Write(new EventWrite(JournalPlugin.GroupOf(write.PersistenceId), EventsOf(events)));
        }
    }

    private static LogEvent[] EventsOf(IReadOnlyList<IPersistentRepresentation> represented)
    {
        var events = new LogEvent[represented.Count];
        for (var i = 0; i < events.Length; i++)
        {
            events[i] = (LogEvent)represented[i].Payload;
            Invariant.Check(events[i].Sequence == represented[i].SequenceNr, "an event has the number that it is written with");
        }

        return events;
    }

    private void OnPersisted(Persisted message)
    {
        for (var i = 0; i < message.Writes; i++)
        {
            var (events, writer, instance) = writing.Dequeue();
            writer.Tell(WriteMessagesSuccessful.Instance);
            foreach (var written in events)
            {
                writer.Tell(new WriteMessageSuccess(written, instance));
            }
        }
    }

    private void OnReplay(ReplayMessages message)
    {
        replaying.Enqueue(message);
        journal.Replay(JournalPlugin.GroupOf(message.PersistenceId));
    }

    private void OnReplayed(Replayed message)
    {
        var request = replaying.Dequeue();
        var wanted = message.Events.Where(found => found.Sequence >= request.FromSequenceNr && found.Sequence <= request.ToSequenceNr);
        var left = request.Max;
        foreach (var found in wanted.TakeWhile(_ => left-- > 0))
        {
            request.PersistentActor.Tell(
                new ReplayedMessage(new Persistent(found, found.Sequence, request.PersistenceId)), ActorRefs.NoSender);
        }

        request.PersistentActor.Tell(new RecoverySuccess(message.Events.Count > 0 ? message.Events[^1].Sequence : 0));
    }

    private void OnDelete(DeleteMessagesTo message)
    {
        deleting.Add(message);
        journal.Delete(JournalPlugin.GroupOf(message.PersistenceId), message.ToSequenceNr);
    }

    private void OnDeleted(Deleted message)
    {
        foreach (var request in deleting.Where(IsDone).ToArray())
        {
            deleting.Remove(request);
            request.PersistentActor.Tell(new DeleteMessagesSuccess(request.ToSequenceNr));
        }

        bool IsDone(DeleteMessagesTo request) =>
            JournalPlugin.GroupOf(request.PersistenceId) == message.Group && request.ToSequenceNr <= message.Through;
    }

    private readonly record struct Write(IReadOnlyList<IPersistentRepresentation> Events, IActorRef Writer, int Instance);

    /// <summary>Reports how many of the pending writes have become durable, counting from the oldest.</summary>
    private sealed record Persisted(int Writes);

    private sealed record Replayed(IReadOnlyList<LogEvent> Events);

    private sealed record Deleted(GroupId Group, long Through);

    /// <summary>The journal failed and will not recover.</summary>
    private sealed record Failed(StorageProblem Problem, Exception Cause)
    {
        /// <summary>
        /// Leaves out the cause's stack trace. The trace depends on which calls the JIT compiler inlined, but the log of a simulated run
        /// must always be the same.
        /// </summary>
        public override string ToString() => $"{nameof(Failed)} {{ Problem = {Problem}, Cause = {Cause.Message} }}";
    }

    /// <summary>
    /// Turns the journal's calls, which come on the journal's thread, into messages. One message reports all writes of a transaction.
    /// </summary>
    private sealed class EventRelay(IActorRef actor) : IJournalEvents
    {
        public void Replayed(GroupId group, IReadOnlyList<LogEvent> events) => Tell(new Replayed(events));

        public void Persisted(GroupId group, long sequence)
        {
            // Nothing to do: the write is reported together with the rest of the transaction.
        }

        public void Committed(JournalCommit commit)
        {
            // If the journal has nothing else to do, its thread also runs the actors that were waiting for this write.
            using (commit is { IsLast: true, Writes: 1 } ? Turns.BeginTurn() : default)
            {
                Tell(new Persisted(commit.Writes));
            }
        }

        public void Deleted(GroupId group, long through) => Tell(new Deleted(group, through));

        public void Stalled(StorageProblem problem) => Tell(new JournalStalled(problem));

        public void Resumed() => Tell(JournalResumed.Instance);

        public void Failed(StorageProblem problem, Exception cause) => Tell(new Failed(problem, cause));

        private void Tell(object message) => actor.Tell(message, ActorRefs.NoSender);
    }
}
