using Akka.Actor;
using Akka.Persistence;
using Keva.Journal.Sqlite;
using Keva.Journal.Storage;
using Keva.Node.Dispatch;
using Keva.Node.Journaling;
using Keva.Node.Journaling.Sql;
using Microsoft.Data.Sqlite;

namespace Keva.Tests.Journal.Support;

/// <summary>Akka.Persistence.Sql on SQLite in a temporary directory. A crash is a copy of the files, taken while they are open.</summary>
internal sealed class SqlJournalHarness : JournalHarness
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);
    private readonly List<TemporaryDirectory> directories = [new()];
    private readonly DatabaseFaults faults = new();

    private string DatabasePath => directories[^1].File("journal-sql.db");

    private string ConnectionString => $"Data Source={DatabasePath}";

    public override void Open()
    {
        Events = new RecordingEvents();
        faults.IsDead = false;
        WriteAhead.Enable(DatabasePath);
        var system = ActorSystem.Create("keva", SqlJournal.ConfigurationOf("SQLite.MS", ConnectionString));
        var counters = new JournalCounters();
        var setup = new SqlJournalSetup(
            "the journal",
            actors => actors.ActorOf(ActorProps.Create(() => new FaultyDatabase(SqlJournal.Find(actors), faults)), "database"),
            TailFile.Open(DatabasePath + "-tail"),
            TimeSpan.FromMilliseconds(5),
            counters,
            () => TimeProvider.System.GetElapsedTime(0));
        var plugin = new JournalPlugin("the journal", ActorProps.Create(() => new SqlJournalActor(setup)), () => default);
        var events = Events;
        Journal = new PluginJournal(
            system, plugin, events, () => counters.Current, () => SpinWait.SpinUntil(() => IsOver(counters, events), Deadline));
    }

    public override void Close()
    {
        Journal.Dispose();
        SqliteConnection.ClearAllPools();
    }

    public override void Crash()
    {
        faults.IsDead = true;
        Assert.True(SpinWait.SpinUntil(() => faults.InFlight == 0, Deadline), "a write does not end");
        var next = new TemporaryDirectory();
        foreach (var file in Directory.GetFiles(directories[^1].Path))
        {
            File.Copy(file, Path.Combine(next.Path, Path.GetFileName(file)));
        }

        Close();
        directories.Add(next);
    }

    public override void WaitFor(Func<RecordingEvents, bool> condition) =>
        Assert.True(Events.Wait(condition, Deadline), "not within the deadline; told: " + string.Join(", ", Events.Received.TakeLast(20)));

    public override void SetDiskFull(bool full) => faults.SqliteCode = full ? SQLitePCL.raw.SQLITE_FULL : 0;

    public override void FailDisk() => faults.SqliteCode = SQLitePCL.raw.SQLITE_IOERR;

    /// <summary>The next writes reach the database, but their answers get lost.</summary>
    public void LoseAnswers(int writes) => faults.AnswersToLose = writes;

    public override void DamageLastRow() =>
        Change("UPDATE journal SET message = zeroblob(length(message)) WHERE ordering = (SELECT max(ordering) FROM journal)");

    public override void LoseLastRow() => Change("DELETE FROM journal WHERE ordering = (SELECT max(ordering) FROM journal)");

    public override void Dispose()
    {
        Journal?.Dispose();
        SqliteConnection.ClearAllPools();
        directories.ForEach(directory => directory.Dispose());
    }

    /// <summary>The first column of a query's first row.</summary>
    public object? Ask(string sql)
    {
        using var connection = new SqliteConnection(ConnectionString);
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        return command.ExecuteScalar();
    }

    // True once all queued writes are stored, or the journal cannot write.
    private bool IsOver(JournalCounters counters, RecordingEvents events) =>
        faults.IsDead || events.Failure is not null || counters.Current is { QueueDepth: 0 } or { IsStalled: true };

    private void Change(string sql) => Ask(sql);
}

/// <summary>The faults to inject into a database.</summary>
internal sealed class DatabaseFaults
{
    private int inFlight;

    /// <summary>What SQLite answers to each write; 0 if all is well.</summary>
    public int SqliteCode { get; set; }

    public int AnswersToLose { get; set; }

    /// <summary>Whether the database neither receives nor answers requests.</summary>
    public volatile bool IsDead;

    public int InFlight => Volatile.Read(ref inFlight);

    public void Begin() => Interlocked.Increment(ref inFlight);

    public void End() => Interlocked.Decrement(ref inFlight);
}

/// <summary>Wraps an Akka.Persistence journal, and injects the faults into its writes.</summary>
internal sealed class FaultyDatabase : ReceiveActor
{
    private readonly DatabaseFaults faults;
    private IActorRef writer = ActorRefs.Nobody;
    private int last;

    public FaultyDatabase(IActorRef journal, DatabaseFaults faults)
    {
        this.faults = faults;
        Receive<WriteMessages>(message =>
        {
            var events = message.Messages.SelectMany(write => (IEnumerable<IPersistentRepresentation>)write.Payload).ToArray();
            if (faults.SqliteCode != 0)
            {
                Refuse(message, events, new SqliteException("the disk has a fault", faults.SqliteCode));
                return;
            }

            // A Keva write gets one answer for each event. The last answer completes the write.
            writer = message.PersistentActor;
            last = events.Length;
            faults.Begin();
            if (faults.IsDead)
            {
                faults.End();
                return;
            }

            journal.Tell(new WriteMessages(message.Messages, Self, message.ActorInstanceId));
        });
        Receive<WriteMessageSuccess>(message => Answer(message, message.Persistent, message.ActorInstanceId));
        Receive<WriteMessageFailure>(message => Answer(message, message.Persistent, message.ActorInstanceId));
        Receive<WriteMessagesSuccessful>(_ => { });
        Receive<WriteMessagesFailed>(_ => { });
        ReceiveAny(message =>
        {
            if (!faults.IsDead)
            {
                journal.Tell(message);
            }
        });
    }

    private void Answer(object answer, IPersistentRepresentation written, int instance)
    {
        var isLast = --last == 0;
        if (isLast)
        {
            faults.End();
        }

        if (faults.IsDead)
        {
            return;
        }

        if (faults.AnswersToLose > 0)
        {
            faults.AnswersToLose -= isLast ? 1 : 0;
            writer.Tell(new WriteMessageFailure(written, new IOException("the connection was lost"), instance));
            return;
        }

        writer.Tell(answer);
    }

    private static void Refuse(WriteMessages message, IEnumerable<IPersistentRepresentation> events, Exception cause)
    {
        foreach (var refused in events)
        {
            message.PersistentActor.Tell(new WriteMessageFailure(refused, cause, message.ActorInstanceId));
        }
    }
}
