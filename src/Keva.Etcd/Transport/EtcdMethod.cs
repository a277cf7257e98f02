using System.Buffers;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Keva.Etcd.Calls;

namespace Keva.Etcd.Transport;

/// <summary>Connects the handler of one call to gRPC and to the JSON gateway.</summary>
/// <param name="service">The name of a service of the package <c>etcdserverpb</c>, or else a full name.</param>
/// <param name="jsonPath">Null if the JSON gateway lacks the call.</param>
internal abstract class EtcdMethod(string service, string name, string? jsonPath)
{
    public string GrpcPath { get; } = $"/{FullNameOf(service)}/{name}";

    public string? JsonPath => jsonPath;

    public bool NeedsToken { get; init; } = true;

    /// <summary>Whether no call of this method changes a key or a lease.</summary>
    public bool OnlyReads { get; } = name is "Range" or "LeaseTimeToLive" or "LeaseLeases" or "Leader" or "Observe";

    public abstract bool IsStream { get; }

    protected string Service => FullNameOf(service);

    protected string Name => name;

    /// <param name="body">The JSON of all requests, or the one message of gRPC.</param>
    public abstract Task ServeAsync(Exchange exchange, ReadOnlyMemory<byte> body);

    /// <summary>Only streams use the gRPC library (<see cref="GrpcFrames"/>).</summary>
    public virtual void AddTo(ServiceMethodProviderContext<StreamCalls> grpc)
    {
    }

    protected static async Task<T> WithinLifetimeAsync<T>(Exchange exchange, Func<StreamLifetime, Task<T>> work)
    {
        await using var lifetime = new StreamLifetime(exchange);
        try
        {
            return await work(lifetime);
        }
        catch (Exception exception) when (exception is OperationCanceledException or RpcException && lifetime.Reason is { } reason)
        {
            throw new RpcException(reason);
        }
    }

    private static string FullNameOf(string service) =>
        service.Contains('.', StringComparison.Ordinal) ? service : $"etcdserverpb.{service}";
}

/// <summary>The type under which the gRPC library knows the streams.</summary>
internal sealed class StreamCalls;

internal sealed class UnaryMethod<TRequest, TAnswer>(
    string service, string name, string? jsonPath, Func<EtcdCall, TRequest, Task<TAnswer>> handle)
    : EtcdMethod(service, name, jsonPath)
    where TRequest : class, IMessage<TRequest>, new()
    where TAnswer : class, IMessage<TAnswer>, new()
{
    public override bool IsStream => false;

    /// <summary>Whether the call may wait for a long time. It then ends for the same reasons as a stream.</summary>
    public bool Waits { get; init; }

    // Not async: a call that waits must not keep its body in memory.
    public override Task ServeAsync(Exchange exchange, ReadOnlyMemory<byte> body) =>
        AnswerAsync(exchange, exchange.IsGrpc ? BinaryMessages<TRequest>.Parse(new ReadOnlySequence<byte>(body)) : ParseSingle(body));

    private static TRequest ParseSingle(ReadOnlyMemory<byte> json)
    {
        var requests = JsonMessages.Parse<TRequest>(json);
        EtcdErrors.ThrowIf(requests.Count > 1, EtcdErrors.Invalid("The body has more than one JSON object."));
        return requests is [var request] ? request : new TRequest();
    }

    private async Task AnswerAsync(Exchange exchange, TRequest request)
    {
        var answer = await (Waits ? WaitAsync(exchange, request) : handle(exchange.Call, request));
        await (exchange.IsGrpc ? GrpcFrames.SendAsync(exchange, answer) : exchange.SendJsonAsync(JsonMessages.Format(answer)));
    }

    private Task<TAnswer> WaitAsync(Exchange exchange, TRequest request) => WithinLifetimeAsync(exchange, lifetime =>
    {
        exchange.Call.Ended = lifetime.Ended;
        exchange.Call.IsAbandoned = () => lifetime.Reason?.StatusCode is StatusCode.Cancelled or StatusCode.DeadlineExceeded;
        return handle(exchange.Call, request);
    });
}

internal sealed class StreamMethod<TRequest, TAnswer>(
    string service, string name, string? jsonPath, Func<EtcdCall, CallStream<TRequest, TAnswer>, Task> handle)
    : EtcdMethod(service, name, jsonPath)
    where TRequest : class, IMessage<TRequest>, new()
    where TAnswer : class, IMessage<TAnswer>, new()
{
    public override bool IsStream => true;

    public override void AddTo(ServiceMethodProviderContext<StreamCalls> grpc) => grpc.AddDuplexStreamingMethod(
        new Method<TRequest, TAnswer>(
            MethodType.DuplexStreaming, Service, Name, BinaryMessages<TRequest>.Marshaller, BinaryMessages<TAnswer>.Marshaller),
        [],
        async (_, requests, answers, context) => context.Status = await ServeGrpcAsync(Exchange.FromContext(context), requests, answers));

    public override Task ServeAsync(Exchange exchange, ReadOnlyMemory<byte> body)
    {
        var requests = JsonMessages.Parse<TRequest>(body);
        exchange.Call.ReleaseRequest();
        return ServeJsonAsync(exchange, requests.ToAsyncEnumerable());
    }

    /// <summary>
    /// Ends without an exception when the stream ends. A client of a lock resets a stream at each hand-over, and an exception would be
    /// thrown again by every method that awaits it.
    /// </summary>
    private static async IAsyncEnumerable<TRequest> ReadAllAsync(
        IAsyncStreamReader<TRequest> requests, StreamLifetime lifetime, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (true)
        {
            var next = requests.MoveNext(cancellation);
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (next.Exception?.InnerException is IOException)
            {
                lifetime.End(Status.DefaultCancelled);
            }

            if (lifetime.Ended.IsCancellationRequested || !await next)
            {
                yield break;
            }

            yield return requests.Current;
        }
    }

    private async Task ServeJsonAsync(Exchange exchange, IAsyncEnumerable<TRequest> requests)
    {
        var status = await RunAsync(exchange, lifetime => new(
            requests, answer => exchange.SendJsonLineAsync("result", JsonMessages.Format(answer)), lifetime.End, lifetime.Ended));
        EtcdErrors.ThrowIf(status.StatusCode != StatusCode.OK, status);
    }

    private Task<Status> ServeGrpcAsync(Exchange exchange, IAsyncStreamReader<TRequest> requests, IServerStreamWriter<TAnswer> answers)
    {
        var writer = exchange.Http.Response.BodyWriter;
        answers.WriteOptions = new WriteOptions(WriteFlags.BufferHint);
        return RunAsync(exchange, lifetime => new(ReadAllAsync(requests, lifetime, lifetime.Ended), SendAsync, lifetime.End, lifetime.Ended)
        {
            BufferAsync = answers.WriteAsync,
            BufferEncoded = (first, second) => GrpcFrames.Write(writer, first, second),
            FlushAsync = FlushAsync,
        });

        Task FlushAsync() => writer.FlushAsync(CancellationToken.None).AsTask();

        async Task SendAsync(TAnswer answer)
        {
            await answers.WriteAsync(answer);
            await FlushAsync();
        }
    }

    private Task<Status> RunAsync(Exchange exchange, Func<StreamLifetime, CallStream<TRequest, TAnswer>> open)
    {
        exchange.Count(StatusCode.OK);
        return WithinLifetimeAsync(exchange, async lifetime =>
        {
            await handle(exchange.Call, open(lifetime));
            return lifetime.Reason ?? Status.DefaultSuccess;
        });
    }
}
