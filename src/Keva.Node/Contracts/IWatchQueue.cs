using Keva.Node.Watching;

namespace Keva.Node.Contracts;

/// <summary>The encodings of a batch of changes that watchers can share.</summary>
internal enum EventFormat
{
    ServerSent,
    ServerSentWithPrevious,
    Grpc,
    GrpcWithPrevious,
}

/// <summary>What a front with many watchers needs from a watch's queue, besides its changes.</summary>
internal interface IWatchQueue
{
    /// <summary>
    /// Sets an action that runs after each new batch, and at the watch's end. It runs inside an actor, so keep it short. From then on, the
    /// reader must not wait for the queue.
    /// </summary>
    void Listen(Action onChanged);

    /// <summary>Stops counting the last batch as unread. Reading or awaiting the next batch does this, too.</summary>
    void FinishReading();

    /// <summary>Returns the encoding that all watchers of the batch share; null if the caller must encode the batch for itself.</summary>
    /// <param name="batch">The batch that the caller has just read.</param>
    /// <param name="encode">Called unless another watcher was first. Its result must depend only on the batch and the format.</param>
    byte[]? EncodeOnce<TState>(KeyChanges batch, EventFormat format, TState state, Func<KeyChanges, TState, byte[]> encode);
}
