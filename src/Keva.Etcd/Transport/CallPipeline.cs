using System.Buffers;
using System.Text.Json.Nodes;
using Grpc.Core;
using Keva.Etcd.Calls;
using Keva.Node.Hosting;
using Keva.Node.Http.Server;
using Keva.Node.Memory.Usage;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using static Keva.Etcd.Calls.EtcdErrors;

namespace Keva.Etcd.Transport;

/// <summary>Every request on the port passes through this class: its limits, its admission, and then gRPC or the JSON gateway.</summary>
internal sealed class CallPipeline(FrontSetup node, Admission admission, AnswerBudget budget, ILogger logger, CancellationToken stopping)
{
    // Calls that need no token may take this fraction of all calls, so that they cannot crowd out authenticated calls.
    private const int ShareWithoutToken = 4;

    private static readonly Status NotServed = Unimplemented(
        "Keva does not serve this call. It serves KV, Watch, Lease, Lock, Election, the member list, the status and Authenticate. "
        + "For members and tokens, use the keva command.");

    private static readonly Status NoSnapshot = Unimplemented("Keva writes no snapshots in etcd's format. Run 'keva backup FILE' instead.");

    private static readonly Status NotPost = Unimplemented("A call needs the method POST.");
    private static readonly Status NotHttp2 = Invalid("gRPC needs HTTP/2.");

    // Above the limit on calls lie two reserves of this fraction: one for other callers, and one for probes and for calls that arrive.
    private const int CallsPerReserved = 16;

    private readonly SharedLimit admitted = node.Services.Usage.Callers.Share(
        Resource.EtcdCalls, node.Http.Settings.MaxConnections, node.Http.Settings.MaxConnections / CallsPerReserved);

    private int calls;
    private int callsWithoutToken;

    /// <summary>Somewhat above the longest transaction that the store takes.</summary>
    public int MaxRequestBytes { get; } = node.Http.MaxValueBytes + (3 * node.Http.MaxKeyBytes) + (64 * 1024);

    /// <summary>A request in a stream has at most two keys.</summary>
    public int MaxStreamedBytes { get; } = (2 * node.Http.MaxKeyBytes) + 1024;

    /// <param name="grpc">Serves a stream of gRPC.</param>
    public async Task ServeAsync(HttpContext http, RequestDelegate grpc)
    {
        using var exchange = new Exchange(http, node, budget, stopping);
        var needsNoToken = exchange.Method is { NeedsToken: false };
        var anonymousCalls = needsNoToken ? Interlocked.Increment(ref callsWithoutToken) : 0;
        Caller? holder = null;
        try
        {
            // A call needs about as much memory as a connection of HTTP/1.1, but one connection can have many calls.
            ThrowIf(Interlocked.Increment(ref calls) > admitted.Limit + (2 * Math.Max(1, admitted.Limit / CallsPerReserved)), Busy);
            ThrowIf(anonymousCalls > Math.Max(1, node.Http.Settings.MaxConnections / ShareWithoutToken), Busy);
            if (exchange.Method is not { } method)
            {
                await ServePageAsync(exchange);
                return;
            }

            ThrowIf(!HttpMethods.IsPost(http.Request.Method), NotPost);
            ThrowIf(CrossOriginGuard.Check(http.Request.Headers, static _ => false));
            await admission.AdmitAsync(exchange);
            ThrowIf(!admitted.TryTake(exchange.Call.Meter.Caller, 1), Busy);
            holder = exchange.Call.Meter.Caller;
            ThrowIf(exchange.IsGrpc && !HttpProtocol.IsHttp2(http.Request.Protocol), NotHttp2);
            if (exchange.IsGrpc && method.IsStream)
            {
                await ServeStreamAsync(exchange, grpc);
            }
            else
            {
                // A variable would keep the request in memory for as long as the call waits.
                await method.ServeAsync(exchange, await ReadAndReadmitAsync(exchange, method));
            }
        }
        catch (RpcException refusal)
        {
            await exchange.SendErrorAsync(refusal.Status);
        }
        catch (Exception exception)
        {
            Report(exchange, exception);
            exchange.Abort();
        }
        finally
        {
            Interlocked.Decrement(ref calls);
            if (holder is not null)
            {
                admitted.GiveBack(holder, 1);
            }

            if (needsNoToken)
            {
                Interlocked.Decrement(ref callsWithoutToken);
            }
        }
    }

    private static async ValueTask<ReadOnlyMemory<byte>> ReadRequestAsync(Exchange exchange, int maxBytes)
    {
        if (exchange.IsGrpc)
        {
            return GrpcFrames.ReadMessage(exchange, await ReadBodyAsync(exchange, GrpcFrames.PrefixBytes + maxBytes), maxBytes);
        }

        // Base 64 needs a third more. The rest is for names and white space.
        return await ReadBodyAsync(exchange, 2L * maxBytes);
    }

    private static async ValueTask<byte[]> ReadBodyAsync(Exchange exchange, long max)
    {
        var reader = exchange.Http.Request.BodyReader;
        ThrowIf(exchange.Http.Request.ContentLength > max, RequestTooLarge);
        while (true)
        {
            var read = await reader.ReadAsync(CancellationToken.None);
            var length = read.Buffer.Length;
            var whole = read.IsCompleted ? read.Buffer.ToArray() : null;
            reader.AdvanceTo(read.IsCompleted ? read.Buffer.End : read.Buffer.Start, read.Buffer.End);
            ThrowIf(length > max, RequestTooLarge);
            exchange.Call.ReserveRequest(length);
            if (whole is not null)
            {
                return whole;
            }
        }
    }

    private async ValueTask<ReadOnlyMemory<byte>> ReadAndReadmitAsync(Exchange exchange, EtcdMethod method)
    {
        var request = await ReadRequestAsync(exchange, MaxBytesOf(method));
        if (exchange.Revoked.IsCancellationRequested)
        {
            // The client's rights have changed while its request arrived.
            await admission.AdmitAsync(exchange);
        }

        return request;
    }

    private int MaxBytesOf(EtcdMethod method) => method switch
    {
        // Such a small request takes nothing from the memory that all requests share, so calls without a token cannot crowd out valid
        // writes.
        { NeedsToken: false } => (int)(AnswerBudget.FreeBytes / 4),
        { IsStream: true } => MaxStreamedBytes,
        _ => MaxRequestBytes,
    };

    private async Task ServeStreamAsync(Exchange exchange, RequestDelegate grpc)
    {
        await grpc(exchange.Http);
        var status = exchange.GrpcStatus;
        var isAbandoned = status is { StatusCode: StatusCode.Unknown, DebugException: { } exception } && !Report(exchange, exception);
        exchange.Count(isAbandoned ? StatusCode.Cancelled : status.StatusCode);
    }

    private Task ServePageAsync(Exchange exchange)
    {
        // Liveness probes ask for a serializable check. A node must pass it without a leader, because a restart would not help.
        var isLiveness = exchange.Http.Request.Path == "/health" && exchange.Http.Request.Query["serializable"] == "true";
        var reason = isLiveness ? null : node.Services.View.NotReadyReason ?? admission.ClosedReason?.Message;
        var status = reason is null ? StatusCode.OK : StatusCode.Unavailable;
        switch (exchange.Http.Request.Path.Value)
        {
            case "/version":
                return exchange.SendJsonAsync($$"""{"etcdserver":"{{ClusterCalls.Version}}","etcdcluster":"3.5.0"}""");
            case "/health":
                var health = new JsonObject { ["health"] = reason is null ? "true" : "false", ["reason"] = reason ?? "" };
                return exchange.SendJsonAsync(health.ToJsonString(), status);
            case "/livez":
                return exchange.SendTextAsync("ok\n", StatusCode.OK);
            case "/readyz":
                return exchange.SendTextAsync($"{reason ?? "ok"}\n", status);
            case "/etcdserverpb.Maintenance/Snapshot" or "/v3/maintenance/snapshot":
                return exchange.SendErrorAsync(NoSnapshot);
            default:
                return exchange.SendErrorAsync(NotServed);
        }
    }

    /// <summary>Logs an exception, unless the client has only left or has broken its connection. Returns whether it has logged.</summary>
    private bool Report(Exchange exchange, Exception exception)
    {
        if (exception is IOException or OperationCanceledException || exchange.Http.RequestAborted.IsCancellationRequested)
        {
            return false;
        }

        exchange.Count(StatusCode.Internal);
        EtcdLog.CallFailed(logger, exception, exchange.Method?.GrpcPath);
        return true;
    }
}
