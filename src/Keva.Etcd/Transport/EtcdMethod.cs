using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Keva.Etcd.Calls;

namespace Keva.Etcd.Transport;

/// <summary>Connects the handler of one call to gRPC and to the JSON gateway.</summary>
internal abstract class EtcdMethod(string service, string name, string jsonPath)
{
    /// <summary>The members of a service class that gRPC may look up by reflection.</summary>
    public const DynamicallyAccessedMemberTypes ServiceMembers = DynamicallyAccessedMemberTypes.PublicConstructors
        | DynamicallyAccessedMemberTypes.PublicMethods | DynamicallyAccessedMemberTypes.NonPublicMethods;

    public string GrpcPath { get; } = $"/etcdserverpb.{service}/{name}";

    public string JsonPath => jsonPath;

    public bool NeedsToken { get; init; } = true;

    public abstract bool IsStream { get; }

    public abstract void AddTo<[DynamicallyAccessedMembers(ServiceMembers)] TService>(ServiceMethodProviderContext<TService> grpc)
        where TService : class;

    public abstract Task ServeJsonAsync(Exchange exchange, ReadOnlyMemory<byte> body);

    protected Method<TRequest, TAnswer> Describe<TRequest, TAnswer>()
        where TRequest : IMessage<TRequest>, new()
        where TAnswer : IMessage<TAnswer>, new() => new(
            IsStream ? MethodType.DuplexStreaming : MethodType.Unary,
            $"etcdserverpb.{service}",
            name,
            BinaryMessages<TRequest>.Marshaller,
            BinaryMessages<TAnswer>.Marshaller);
}

internal sealed class UnaryMethod<TRequest, TAnswer>(
    string service, string name, string jsonPath, Func<EtcdCall, TRequest, Task<TAnswer>> handle) : EtcdMethod(service, name, jsonPath)
    where TRequest : class, IMessage<TRequest>, new()
    where TAnswer : class, IMessage<TAnswer>, new()
{
    public override bool IsStream => false;

    public override void AddTo<[DynamicallyAccessedMembers(ServiceMembers)] TService>(ServiceMethodProviderContext<TService> grpc) =>
        grpc.AddUnaryMethod(Describe<TRequest, TAnswer>(), [], (_, request, context) => handle(Exchange.Of(context).Call, request));

    public override async Task ServeJsonAsync(Exchange exchange, ReadOnlyMemory<byte> body)
    {
        var requests = JsonMessages.Parse<TRequest>(body);
        EtcdErrors.ThrowIf(requests.Count > 1, EtcdErrors.Invalid("The body has more than one JSON object."));
        var answer = await handle(exchange.Call, requests is [var request] ? request : new TRequest());
        await exchange.SendJsonAsync(JsonMessages.Format(answer));
    }
}

internal sealed class StreamMethod<TRequest, TAnswer>(
    string service, string name, string jsonPath, Func<EtcdCall, CallStream<TRequest, TAnswer>, Task> handle)
    : EtcdMethod(service, name, jsonPath)
    where TRequest : class, IMessage<TRequest>, new()
    where TAnswer : class, IMessage<TAnswer>, new()
{
    public override bool IsStream => true;

    public override void AddTo<[DynamicallyAccessedMembers(ServiceMembers)] TService>(ServiceMethodProviderContext<TService> grpc) =>
        grpc.AddDuplexStreamingMethod(
            Describe<TRequest, TAnswer>(),
            [],
            (_, requests, answers, context) => ServeAsync(Exchange.Of(context), requests.ReadAllAsync(), answers.WriteAsync));

    public override Task ServeJsonAsync(Exchange exchange, ReadOnlyMemory<byte> body)
    {
        var requests = JsonMessages.Parse<TRequest>(body);
        exchange.Call.ReleaseRequest();
        return ServeAsync(
            exchange, requests.ToAsyncEnumerable(), answer => exchange.SendJsonLineAsync("result", JsonMessages.Format(answer)));
    }

    private async Task ServeAsync(Exchange exchange, IAsyncEnumerable<TRequest> requests, Func<TAnswer, Task> send)
    {
        exchange.Count(StatusCode.OK);
        await using var lifetime = new StreamLifetime(exchange);
        try
        {
            await handle(exchange.Call, new CallStream<TRequest, TAnswer>(requests, send, lifetime.End, lifetime.Ended));
        }
        catch (Exception exception) when (exception is OperationCanceledException or RpcException && lifetime.Reason is { } reason)
        {
            throw new RpcException(reason);
        }
    }
}
