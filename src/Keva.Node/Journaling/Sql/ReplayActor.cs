using Akka.Actor;
using Akka.Persistence;

namespace Keva.Node.Journaling.Sql;

/// <summary>
/// Asks a journal for events, collects all of them and sends them to its parent. Each attempt to replay uses a new instance of this actor,
/// so late answers to an older attempt cannot be mistaken for answers to a newer one.
/// </summary>
internal sealed class ReplayActor : ReceiveActor
{
    // The replay fails if the journal sends nothing for this long. A journal does not always report a hung database itself.
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    private readonly List<IPersistentRepresentation> found = [];

    public ReplayActor(IActorRef journal, string persistenceId, (long From, long To, long Most) range, int attempt)
    {
        Receive<ReplayedMessage>(message => found.Add(message.Persistent));
        Receive<RecoverySuccess>(message => End(new Replayed(attempt, found, message.HighestSequenceNr)));
        Receive<ReplayMessagesFailure>(message => End(new ReplayFailed(attempt, message.Cause)));
        Receive<ReceiveTimeout>(_ => End(new ReplayFailed(attempt, new TimeoutException("the database does not answer"))));
        SetReceiveTimeout(IdleTimeout);
        journal.Tell(new ReplayMessages(range.From, range.To, range.Most, persistenceId, Self));
    }

    private void End(object outcome)
    {
        Context.Parent.Tell(outcome);
        Context.Stop(Self);
    }
}

/// <param name="Attempt">The number of the attempt.</param>
/// <param name="Events">All requested events, in order.</param>
/// <param name="Highest">
/// The number of the log's last event, including deleted ones. May be 0 if the log ends before the requested range.
/// </param>
internal sealed record Replayed(int Attempt, IReadOnlyList<IPersistentRepresentation> Events, long Highest);

internal sealed record ReplayFailed(int Attempt, Exception Cause);
