using Akka.Actor;
using Keva.Journal;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Journaling;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Journal.Support;

/// <summary>Keeps a node's logs through the node's own actor, which sends Akka.Persistence messages to any plugin.</summary>
internal sealed class PluginJournal : ILogJournal
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);
    private readonly ActorSystem system;
    private readonly IActorRef user;
    private readonly Func<JournalStatistics> statistics;
    private readonly Action end;

    /// <param name="system">Terminated together with the journal.</param>
    /// <param name="plugin">The plugin that stores the logs.</param>
    /// <param name="listener">Records the plugin's answers.</param>
    /// <param name="statistics">The plugin's counters.</param>
    /// <param name="end">Shuts the plugin's storage down cleanly. Called after the last request has reached the plugin.</param>
    public PluginJournal(ActorSystem system, JournalPlugin plugin, RecordingEvents listener, Func<JournalStatistics> statistics, Action end)
    {
        (this.system, this.statistics, this.end) = (system, statistics, end);
        user = system.ActorOf(ActorProps.Create(() => new User(plugin, listener)), "user");
    }

    public JournalStatistics Statistics => statistics();

    public void Recover(GroupId group) => user.Tell(new RecoverJournal(group));

    public void Enqueue(JournalWrite write) => user.Tell(new PersistWrite(write));

    public void Trim(GroupId group, EntryId through, ClusterConfiguration configuration) =>
        user.Tell(new TrimJournal(group, through, configuration));

    public void Dispose()
    {
        // Messages keep their order, so the plugin has received all earlier requests by the time it answers.
        foreach (var path in (string[])["user", "user/journal", "user/journal/plugin"])
        {
            system.ActorSelection("/user/" + path).Ask<ActorIdentity>(new Identify(messageId: null), Deadline).Wait(Deadline);
        }

        end();
        system.Terminate().Wait(Deadline);
    }

    /// <summary>Uses the journal actor and, as its parent, learns why it failed.</summary>
    private sealed class User : ReceiveActor
    {
        private readonly RecordingEvents listener;

        public User(JournalPlugin plugin, RecordingEvents listener)
        {
            this.listener = listener;
            var journal = Context.ActorOf(ActorProps.Create(() => new JournalActor(new NodeId(1), plugin, NullLogger.Instance)), "journal");
            Receive<JournalRecovered>(message => listener.Recovered(message.Group, message.Log));
            Receive<WritesPersisted>(message => listener.Persisted(message.Group, message.Sequence));
            Receive<JournalStalled>(message => listener.Stalled(message.Problem));
            Receive<JournalResumed>(_ => listener.Resumed());
            ReceiveAny(message => journal.Tell(message));
        }

        protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(cause =>
        {
            var known = cause as StorageException ?? (cause as JournalFailedException)?.InnerException as StorageException;
            listener.Failed(known?.Problem ?? new StorageProblem(StorageProblemKind.Defect, cause.Message), known ?? cause);
            return Directive.Stop;
        });
    }
}
