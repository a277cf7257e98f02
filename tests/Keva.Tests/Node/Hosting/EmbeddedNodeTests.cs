using System.Net;
using System.Net.Sockets;
using System.Text;
using Keva.Node.Configuration;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Keva.Tests.Node.Hosting;

/// <summary>How an application embeds a node. These tests also serve as the sample.</summary>
public sealed class EmbeddedNodeTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("keva-embedded-");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task A_host_with_AddKeva_serves_the_store_in_its_process_and_over_http()
    {
        var userPort = FreePorts.Next();
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddKeva(new StartOptions
        {
            NodeIdentity = "embedded",
            WorkingDirectory = directory.FullName,
            NewCluster = true,
            KevaAddress = $"127.0.0.1:{FreePorts.Next()}",
            UserAddress = $"127.0.0.1:{userPort}",
        });
        using var host = builder.Build();
        await host.StartAsync();
        var store = host.Services.GetRequiredService<IKeyValueService>();

        var written = await store.SetAsync("greeting"u8.ToArray(), "hello"u8.ToArray());
        var read = await store.GetAsync("greeting"u8.ToArray());
        var listed = await host.Services.GetRequiredService<IKeyValueStore>().ListAsync(new KeyRange { Prefix = "g"u8.ToArray() });
        using var http = new HttpClient();
        var overHttp = await http.GetStringAsync(new Uri($"http://127.0.0.1:{userPort}/v1/storage/key/greeting"));
        await host.StopAsync();

        Assert.Null(written.Error);
        Assert.Equal(1, written.Revision);
        Assert.Equal("hello", Encoding.UTF8.GetString(read.Value.Span));
        Assert.Equal("greeting", Encoding.UTF8.GetString(Assert.Single(listed.Keys).Key.Span));
        Assert.Equal("hello", overHttp);
        Assert.Null(await host.Services.GetRequiredService<KevaNode>().Ended);
    }

    [Fact]
    public async Task The_host_waits_for_a_stop_that_has_already_begun()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddKeva(new StartOptions
        {
            NodeIdentity = "embedded",
            WorkingDirectory = directory.FullName,
            NewCluster = true,
            KevaAddress = $"127.0.0.1:{FreePorts.Next()}",
            UserAddress = $"127.0.0.1:{FreePorts.Next()}",
        });
        using var host = builder.Build();
        await host.StartAsync();
        var node = host.Services.GetRequiredService<KevaNode>();

        var begun = node.StopAsync(CancellationToken.None);
        await host.StopAsync();

        Assert.True(node.Ended.IsCompleted);
        await begun;
    }

    [Fact]
    public async Task A_lock_waiter_succeeds_when_the_holding_session_ends_and_fails_when_the_node_stops()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddKeva(new StartOptions
        {
            WorkingDirectory = directory.FullName,
            NewCluster = true,
            KevaAddress = $"127.0.0.1:{FreePorts.Next()}",
            UserAddress = $"127.0.0.1:{FreePorts.Next()}",
        });
        using var host = builder.Build();
        await host.StartAsync();
        await host.Services.GetRequiredService<IKeyValueService>().SetAsync("any"u8.ToArray(), default);
        var sessions = host.Services.GetRequiredService<ISessionService>();
        var locks = host.Services.GetRequiredService<ILockService>();
        var name = "report"u8.ToArray();
        var wait = TimeSpan.FromMinutes(10);
        var first = (await sessions.CreateAsync(wait)).Session;
        var second = (await sessions.CreateAsync(wait)).Session;

        var held = await locks.AcquireAsync(name, first, TimeSpan.Zero);
        Assert.Null(held.Error);
        Assert.Equal(KevaError.Locked, (await locks.AcquireAsync(name, second, TimeSpan.Zero)).Error?.Error);
        Assert.Equal(KevaError.Locked, (await locks.AcquireAsync(name, second, wait, new CancellationToken(canceled: true))).Error?.Error);
        Assert.Equal(KevaError.BadRequest, (await locks.AcquireAsync(name, second, Timeout.InfiniteTimeSpan)).Error?.Error);
        Assert.Equal(KevaError.BadRequest, (await locks.AcquireAsync(default, second, wait)).Error?.Error);
        Assert.Equal(KevaError.BadRequest, (await locks.AcquireAsync(name, UInt128.Zero, wait)).Error?.Error);
        Assert.Equal(wait, (await sessions.RenewAsync(first)).TimeToLive);

        var waiting = locks.AcquireAsync(name, second, wait);
        Assert.Null(await sessions.EndAsync(first));
        Assert.InRange((await waiting).Fence, held.Fence + 1, long.MaxValue);
        Assert.Equal(KevaError.NotFound, (await sessions.RenewAsync(first)).Error?.Error);

        waiting = locks.AcquireAsync(name, (await sessions.CreateAsync(wait)).Session, wait);
        await host.StopAsync();
        Assert.Equal(KevaError.Stopping, (await waiting).Error?.Error);
    }

    [Fact]
    public async Task A_stopping_node_finishes_sending_a_response()
    {
        const int Length = 12 << 20; // more than the system keeps for a client that does not read
        var userPort = FreePorts.Next();
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddKeva(new StartOptions
        {
            WorkingDirectory = directory.FullName,
            NewCluster = true,
            KevaAddress = $"127.0.0.1:{FreePorts.Next()}",
            UserAddress = $"127.0.0.1:{userPort}",
            Set = ["store.max-value-bytes=12MiB"],
        });
        using var host = builder.Build();
        await host.StartAsync();
        await host.Services.GetRequiredService<IKeyValueService>().SetAsync("long"u8.ToArray(), new byte[Length]);

        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, userPort);
        var stream = client.GetStream();
        await stream.WriteAsync("GET /v1/storage/key/long HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray());
        await stream.ReadExactlyAsync(new byte[1]);
        var stop = host.StopAsync();
        using var answer = new MemoryStream();
        await stream.CopyToAsync(answer).WaitAsync(TimeSpan.FromSeconds(20));
        await stop;

        Assert.True(answer.Length > Length, $"{answer.Length} bytes arrived");
    }

    [Fact]
    public async Task A_node_starts_with_a_very_short_request_timeout()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddKeva(new StartOptions
        {
            WorkingDirectory = directory.FullName,
            NewCluster = true,
            KevaAddress = $"127.0.0.1:{FreePorts.Next()}",
            UserAddress = $"127.0.0.1:{FreePorts.Next()}",
            Set = ["http.request-timeout=10ms", "http.leader-wait=10ms"],
        });
        using var host = builder.Build();

        Assert.Null(await Record.ExceptionAsync(() => host.StartAsync()));
        await host.StopAsync();
    }

    [Fact]
    public async Task An_unknown_node_setting_fails_the_host_start_and_is_named()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddKeva(new StartOptions { WorkingDirectory = directory.FullName, Set = ["raft.no-such-setting=1"] });
        using var host = builder.Build();

        var exception = await Assert.ThrowsAsync<KevaConfigurationException>(() => host.StartAsync());

        Assert.Contains("raft.no-such-setting", exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_hosted_service_gets_every_service_of_the_node_in_its_constructor()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddKeva(new StartOptions
        {
            WorkingDirectory = directory.FullName,
            NewCluster = true,
            KevaAddress = $"127.0.0.1:{FreePorts.Next()}",
            UserAddress = $"127.0.0.1:{FreePorts.Next()}",
        });
        builder.Services.AddHostedService<Worker>();
        using var host = builder.Build();

        await host.StartAsync();
        await Assert.Single(host.Services.GetServices<IHostedService>().OfType<Worker>()).ExecuteTask!.WaitAsync(TimeSpan.FromMinutes(1));
        await host.StopAsync();
    }

    [Fact]
    public async Task A_call_before_the_start_of_the_node_says_what_to_change()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddKeva(new StartOptions { WorkingDirectory = directory.FullName });
        using var host = builder.Build();
        var store = host.Services.GetRequiredService<IKeyValueStore>();

        var exception = await Assert.ThrowsAsync<InvalidOperationException>(() => store.GetAsync("any"u8.ToArray()));

        Assert.Contains("Call AddKeva before", exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_first_calls_wait_while_a_new_node_listens_for_a_former_cluster()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddKeva(new StartOptions
        {
            WorkingDirectory = directory.FullName,
            KevaAddress = $"127.0.0.1:{FreePorts.Next()}",
            UserAddress = $"127.0.0.1:{FreePorts.Next()}",
        });
        using var host = builder.Build();
        await host.StartAsync();
        var store = host.Services.GetRequiredService<IKeyValueStore>();

        var write = store.SetAsync("a"u8.ToArray(), "1"u8.ToArray());
        var read = store.GetAsync("b"u8.ToArray());
        var list = store.ListAsync(new KeyRange());
        var watching = store.WatchAsync("a"u8.ToArray());
        var session = host.Services.GetRequiredService<ISessionService>().CreateAsync();

        using var watch = await watching;
        KevaFailure?[] errors = [(await write).Error, (await read).Error, (await list).Error, watch.Error, (await session).Error];
        Assert.All(errors, Assert.Null);
        Assert.True((await store.GetAsync("a"u8.ToArray())).Found);
        await host.StopAsync();
    }

    [Fact]
    public async Task A_call_at_a_node_that_never_becomes_ready_has_an_error_and_no_result()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddKeva(new StartOptions
        {
            WorkingDirectory = directory.FullName,
            KevaAddress = $"127.0.0.1:{FreePorts.Next()}",
            UserAddress = $"127.0.0.1:{FreePorts.Next()}",
            NodeIdentity = "lonely",
            Join = [$"127.0.0.1:{FreePorts.Next()}"],
            Set = ["http.request-timeout=200ms", "http.leader-wait=100ms"],
        });
        using var host = builder.Build();
        await host.StartAsync();
        var store = host.Services.GetRequiredService<IKeyValueStore>();
        var key = "a"u8.ToArray();

        var write = await store.SetAsync(key, key);
        var read = await store.GetAsync(key);
        var list = await store.ListAsync(new KeyRange());
        using var watch = await store.WatchAsync(key);
        var session = await host.Services.GetRequiredService<ISessionService>().CreateAsync();
        var held = await host.Services.GetRequiredService<ILockService>().AcquireAsync(key, UInt128.One, TimeSpan.Zero);
        await host.StopAsync();

        Func<object?>[] results =
        [
            () => write.Revision, () => write.Existed, () => write.Transaction, () => read.Found, () => read.Value, () => list.Keys,
            () => list.Next, () => watch.Changes, () => session.Session, () => held.Fence,
        ];
        Assert.All(results, result => Assert.Throws<InvalidOperationException>(result));
        var (error, _, _, _) = write;
        Assert.Equal(KevaError.Joining, error?.Error);
        Assert.All([$"{write}", $"{read}", $"{list}"], text => Assert.Contains("Joining", text, StringComparison.Ordinal));
    }

    private sealed class Worker(
        IKeyValueService keys,
        IKeyValueStore store,
        ISessionService sessions,
        ILockService locks,
        IClusterService cluster,
        IGossipService gossip) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            Assert.Null((await keys.SetAsync("any"u8.ToArray(), default)).Error);
            Assert.True((await store.GetAsync("any"u8.ToArray())).Found);
            var session = (await sessions.CreateAsync(TimeSpan.FromMinutes(1))).Session;
            Assert.Null((await locks.AcquireAsync("lock"u8.ToArray(), session, TimeSpan.Zero, stoppingToken)).Error);
            Assert.NotNull(await cluster.TransferAsync("no-such-member"));
            Assert.Single((await gossip.GetViewAsync(stoppingToken)).Members);
        }
    }
}
