using Akka.Actor;
using Keva.Journal;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Journaling;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Simulator.Actors;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Journaling;

/// <summary>How the Raft groups of a node learn that their common journal takes no writes.</summary>
public sealed class JournalActorTests
{
    private static readonly JournalStalled DiskIsFull = new(new StorageProblem(StorageProblemKind.DiskFull, "the disk is full"));

    private readonly DeterministicDispatcher world = new(seed: 1);
    private readonly List<object> received = [];
    private readonly IActorRef consensus;
    private readonly IActorRef journal;
    private long lastSequence;

    public JournalActorTests()
    {
        var system = world.AddHost("n1").StartSystem("keva");
        var props = ScriptedActor.Props(static (actor, message) =>
        {
            if (message is Akka.Persistence.ReplayMessages replay)
            {
                replay.PersistentActor.Tell(new Akka.Persistence.RecoverySuccess(0));
            }
        });
        var plugin = new JournalPlugin("test", props, () => default);
        consensus = system.ActorOf(ScriptedActor.Props((_, message) => received.Add(message)));
        journal = system.ActorOf(ActorProps.Create(() => new JournalActor(new NodeId(1), plugin, NullLogger.Instance)));

        // As in a node, the actor that loads the log is not the actor that writes it.
        Tell(new RecoverJournal(GroupId.Zero), system.ActorOf(ScriptedActor.Props(static (_, _) => { })));
    }

    [Fact]
    public void A_group_that_has_written_is_notified_when_the_journal_stalls_and_resumes()
    {
        Write();
        Tell(DiskIsFull);
        Write();
        Tell(JournalResumed.Instance);

        Assert.Equal([DiskIsFull, JournalResumed.Instance], received);
    }

    [Fact]
    public void A_group_that_first_writes_during_a_stall_is_notified_once()
    {
        Tell(DiskIsFull);
        Write();
        Write();

        Assert.Equal([DiskIsFull], received);
    }

    [Fact]
    public void A_group_is_not_notified_of_a_stall_that_ended_before_its_first_write()
    {
        Tell(DiskIsFull);
        Tell(JournalResumed.Instance);
        Write();

        Assert.Empty(received);
    }

    private void Write()
    {
        var vote = new HardState(new Term(++lastSequence), NodeId.None);
        Tell(new PersistWrite(new JournalWrite(GroupId.Zero, lastSequence, vote, Reset: null, Entries: null)), consensus);
    }

    private void Tell(object message, IActorRef? sender = null)
    {
        world.Execute(() => journal.Tell(message, sender));
        world.RunUntilIdle();
    }
}
