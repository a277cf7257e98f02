using Akka.Actor;
using Keva.Journal;

namespace Keva.Node.Group.Checkpoints;

/// <summary>
/// Asks the store to write a checkpoint that covers all entries applied so far. The answer is <see cref="CheckpointBrought"/>.
/// </summary>
internal sealed record BringCheckpoint
{
    public static readonly BringCheckpoint Instance = new();
}

/// <param name="Problem">Why the checkpoint could not be written; null if it was written.</param>
internal sealed record CheckpointBrought(StorageProblem? Problem);

/// <summary>
/// Tracks the actors that are waiting for the checkpoint. Each actor waits until the checkpoint covers a certain log index.
/// </summary>
internal sealed class CheckpointWaiters
{
    // The queue is automatically ordered by log index, because later requests wait for later entries.
    private readonly Queue<(long Index, IActorRef Asker)> waiting = new();

    public void Add(long index, IActorRef asker) => waiting.Enqueue((index, asker));

    /// <summary>Answers the actors whose log index the checkpoint now covers. If there is a problem, answers all actors.</summary>
    /// <returns>Whether any actor is still waiting.</returns>
    public bool Answer(long checkpointed, StorageProblem? problem = null)
    {
        while (waiting.TryPeek(out var next) && (next.Index <= checkpointed || problem is not null))
        {
            waiting.Dequeue();
            next.Asker.Tell(new CheckpointBrought(next.Index <= checkpointed ? null : problem));
        }

        return waiting.Count > 0;
    }
}
