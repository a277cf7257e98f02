using Grpc.Core;

namespace Keva.Etcd.Calls;

/// <summary>The two directions of a streaming call.</summary>
/// <param name="SendAsync">Only one message at a time may be in flight.</param>
/// <param name="End">Ends the stream with an error. Any thread may call it; the first error counts.</param>
/// <param name="Ended">Cancelled when the stream must end.</param>
internal sealed record CallStream<TRequest, TAnswer>(
    IAsyncEnumerable<TRequest> Requests, Func<TAnswer, Task> SendAsync, Action<Status> End, CancellationToken Ended)
{
    /// <summary>Like <see cref="SendAsync"/>, but the message may wait for the next message, or for <see cref="FlushAsync"/>.</summary>
    public Func<TAnswer, Task> BufferAsync { get; init; } = SendAsync;

    /// <summary>Buffers a message that consists of two sequences of encoded fields; null unless the stream speaks gRPC.</summary>
    public Action<byte[], byte[]>? BufferEncoded { get; init; }

    public Func<Task> FlushAsync { get; init; } = static () => Task.CompletedTask;
}
