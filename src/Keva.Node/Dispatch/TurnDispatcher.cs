using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace Keva.Node.Dispatch;

/// <summary>Creates the dispatcher. Akka creates this class because <c>akka.actor.default-dispatcher.type</c> names it.</summary>
internal sealed class TurnDispatcherConfigurator : MessageDispatcherConfigurator
{
    private readonly TurnDispatcher dispatcher;

    public TurnDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites) =>
        dispatcher = new TurnDispatcher(this, config.GetString("id"), config.GetInt("throughput", MessageDispatcher.DefaultThroughput));

    public override MessageDispatcher Dispatcher() => dispatcher;
}

/// <summary>
/// Runs actors on the thread pool, in <see cref="Turns"/>. Akka's own dispatchers wake a thread for each actor that receives a message, or
/// keep threads spinning.
/// </summary>
internal sealed class TurnDispatcher : MessageDispatcher
{
    public TurnDispatcher(MessageDispatcherConfigurator configurator, string id, int throughput)
        : base(configurator)
    {
        Id = id;
        Throughput = throughput;
        ShutdownTimeout = TimeSpan.FromSeconds(1);
    }

    protected override void ExecuteTask(IRunnable run) =>
        Turns.Continue(run is Mailbox { MessageQueue: TurnQueue queue } mailbox ? queue.WorkOf(mailbox) : new RunnableWorkItem(run));

    protected override void Shutdown()
    {
        // Nothing to release: the threads belong to the process.
    }

    private sealed class RunnableWorkItem(IRunnable run) : IThreadPoolWorkItem
    {
        public void Execute()
        {
            using (Turns.BeginTurn())
            {
                run.Run();
            }
        }
    }
}

/// <summary>
/// Creates the actors' message queues. Akka creates this class because <c>akka.actor.default-dispatcher.mailbox-type</c> names it.
/// </summary>
internal sealed class TurnMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<UnboundedMessageQueue>
{
    public override IMessageQueue Create(IActorRef owner, ActorSystem system) => new TurnQueue();
}

/// <summary>
/// The unbounded message queue of an actor. It is also the work item that runs the actor, so scheduling an actor allocates nothing. The
/// actors to which this actor sends messages usually run on the same thread, after this actor's turn (see <see cref="Turns"/>). If this
/// actor handles more than a few messages in one turn, the receiving actors are handed to the thread pool instead, so that they need not
/// wait.
/// </summary>
internal sealed class TurnQueue : IMessageQueue, IUnboundedMessageQueueSemantics, IThreadPoolWorkItem
{
    // If an actor handles more than this many messages in one turn, the actors that wait for its thread go to the thread pool. The limit is
    // two rather than one, because an actor often sends itself a message to finish its work. Handling that second message takes little
    // time.
    private const int HandOffThreshold = 2;

    private readonly ConcurrentQueue<Envelope> messages = new();
    private Mailbox? owner;
    private int taken;

    public bool HasMessages => !messages.IsEmpty;

    public int Count => messages.Count;

    /// <param name="mailbox">Always the same mailbox, because each mailbox has a queue of its own.</param>
    public IThreadPoolWorkItem WorkOf(Mailbox mailbox)
    {
        owner = mailbox;
        return this;
    }

    public void Enqueue(IActorRef receiver, Envelope envelope) => messages.Enqueue(envelope);

    public bool TryDequeue(out Envelope envelope)
    {
        if (!messages.TryDequeue(out envelope))
        {
            return false;
        }

        if (++taken > HandOffThreshold)
        {
            Turns.ReleaseNext();
        }

        return true;
    }

    public void CleanUp(IActorRef owner, IMessageQueue deadletters)
    {
        while (messages.TryDequeue(out var envelope))
        {
            deadletters.Enqueue(owner, envelope);
        }
    }

    public void Execute()
    {
        using (Turns.BeginTurn())
        {
            taken = 0;
            owner!.Run();
        }
    }
}
