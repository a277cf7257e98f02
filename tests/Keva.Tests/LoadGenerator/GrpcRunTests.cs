using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Keva.LoadGenerator.Dialects;
using Keva.LoadGenerator.Grpc;
using Keva.LoadGenerator.Http;
using Keva.LoadGenerator.Jobs;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Keva.Tests.LoadGenerator;

/// <summary>Whole gRPC jobs against Kestrel's HTTP/2. The jobs are fillings, so their results do not depend on time.</summary>
public sealed class GrpcRunTests
{
    private const int Callers = 4;

    private readonly ConcurrentDictionary<string, bool> connections = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> keys = new(StringComparer.Ordinal);
    private int requests;

    [FactOnLinux]
    public async Task Requests_share_one_connection_even_if_they_exceed_the_flow_control_windows()
    {
        await using var server = await StartAsync(_ => "0");
        var result = await RunAsync(Job(server) with { Keys = 60, ValueBytes = 65_536 });

        Assert.Null(result.FirstError);
        Assert.Equal(60, keys.Count);
        Assert.Single(connections);
    }

    [FactOnLinux]
    public async Task Without_multiplexing_each_caller_has_its_own_connection()
    {
        await using var server = await StartAsync(_ => "0");
        var result = await RunAsync(Job(server) with { IsMultiplexed = false });

        Assert.Null(result.FirstError);
        Assert.Equal(Callers, connections.Count);
    }

    [FactOnLinux]
    public async Task A_run_counts_a_gRPC_failure_as_an_error_and_resends_the_keys()
    {
        await using var server = await StartAsync(number => number == 2 ? "14" : "0");
        var result = await RunAsync(Job(server));

        Assert.Equal((1, "gRPC status 14"), (result.Errors, result.FirstError));
        Assert.Equal(1000, keys.Count);
    }

    [FactOnLinux]
    public async Task A_run_counts_a_broken_connection_as_an_error_and_reconnects()
    {
        await using var server = await StartAsync(number => number == 2 ? null : "0");
        var result = await RunAsync(Job(server));

        Assert.InRange(result.Errors, 1, Callers);
        Assert.Equal(1000, keys.Count);
        Assert.Equal(2, connections.Count);
    }

    [Fact]
    public async Task A_single_write_is_acknowledged_only_with_the_status_zero()
    {
        await using var server = await StartAsync(number => number == 1 ? "14" : "0");
        using var client = new HttpClient();
        var dialect = new EtcdDialect(new KeySpace(valueBytes: 10));

        Assert.False(await dialect.TryWriteAsync(client, server.Urls.Single(), CancellationToken.None));
        Assert.True(await dialect.TryWriteAsync(client, server.Urls.Single(), CancellationToken.None));
    }

    private static LoadJob Job(WebApplication server) => new()
    {
        Dialect = DialectName.Etcd,
        Kind = LoadKind.Fill,
        Ports = [new Uri(server.Urls.Single()).Port],
        Connections = Callers,
        Keys = 1000,
        ValueBytes = 10,
    };

    // The job blocks its thread, and the server needs the thread pool.
    private static Task<LoadResult> RunAsync(LoadJob job) =>
        Task.Factory.StartNew(() => JobRunner.Run(job), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <param name="statusOf">Returns the status for a request's number, counted from 1; null breaks the connection.</param>
    private async Task<WebApplication> StartAsync(Func<int, string?> statusOf)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Listen(IPAddress.Loopback, 0, endPoint => endPoint.Protocols = HttpProtocols.Http2);
        });
        var server = builder.Build();
        server.Run(context => AnswerAsync(context, statusOf(Interlocked.Increment(ref requests))));
        await server.StartAsync();
        return server;
    }

    private async Task AnswerAsync(HttpContext context, string? status)
    {
        connections[context.Connection.Id] = true;
        if (status is null)
        {
            context.Features.Get<IConnectionLifetimeFeature>()!.Abort();
            return;
        }

        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        if (status == "0" && context.Request.Path == "/etcdserverpb.KV/Txn")
        {
            RecordKeys(GrpcMessage.Unwrap(body.ToArray()));
        }

        context.Response.AppendTrailer("grpc-status", status);
        await context.Response.Body.WriteAsync(EtcdDialect.AnswerWith([]), context.RequestAborted);
    }

    private void RecordKeys(ReadOnlySpan<byte> transaction)
    {
        while (Protobuf.BytesOf(transaction, 2) is { IsEmpty: false } operation)
        {
            keys[Encoding.ASCII.GetString(Protobuf.BytesOf(Protobuf.BytesOf(operation, 2), 1))] = true;
            transaction = transaction[Protobuf.Field(2, operation.ToArray()).Length..];
        }
    }
}
