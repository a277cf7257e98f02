using System.Net;
using System.Net.Sockets;
using Keva.Node.Dispatch;
using Keva.Node.Http.Server;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Http;

public sealed class KevaHttpServerTests
{
    [Fact]
    public async Task Localhost_is_bound_on_both_loopbacks_and_nothing_else()
    {
        await using var server = Create("localhost", FreePorts.Next()); // a name cannot be bound to port 0
        await server.StartAsync();
        var port = server.Addresses[0].Port;

        foreach (var address in new[] { IPAddress.Loopback, IPAddress.IPv6Loopback })
        {
            if (address.AddressFamily == AddressFamily.InterNetworkV6 && !Socket.OSSupportsIPv6)
            {
                continue;
            }

            using var client = new HttpClient { BaseAddress = new Uri($"http://{new IPEndPoint(address, port)}") };
            using var response = await client.GetAsync("/health/live");
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        }

        // 127.0.0.2 is the same machine, and would answer if all addresses were bound.
        using var other = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await Assert.ThrowsAsync<SocketException>(() => other.ConnectAsync(IPAddress.Parse("127.0.0.2"), port));
    }

    [Fact]
    public async Task A_port_in_use_is_named_in_the_error()
    {
        await using var first = Create("127.0.0.1", 0);
        await first.StartAsync();
        var port = first.Addresses[0].Port;
        await using var second = Create("127.0.0.1", port);

        var error = await Assert.ThrowsAsync<IOException>(() => second.StartAsync());

        Assert.Contains($"127.0.0.1 port {port}", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("localhost", 0)]
    [InlineData("192.0.2.1", 1)]
    public async Task A_bind_failure_names_the_host_and_port(string host, int port)
    {
        await using var server = Create(host, port);

        var error = await Assert.ThrowsAsync<IOException>(() => server.StartAsync());

        Assert.Contains($"{host} port {port}", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_disposed_during_startup_leaves_its_port_closed()
    {
        // Simulates a node that fails during startup. Each iteration stops the server a little later. Reserve the port, so that no other
        // test's server can take it after this server has stopped.
        var port = FreePorts.Next();
        for (var i = 0; i < 300; i++)
        {
            var server = Create("127.0.0.1", port);
            var starting = Task.Run(() => server.StartAsync());
            Thread.SpinWait(20 * i);
            await server.DisposeAsync();
            try
            {
                await starting;
                await WaitUntilClosedAsync(port);
            }
            catch (ObjectDisposedException)
            {
                // The server was disposed of before it began to start.
            }
        }
    }

    [Fact]
    public void Settings_out_of_range_are_refused_by_name()
    {
        var good = TestGateway.OptionsFor("127.0.0.1", 0);
        foreach (var (bad, name) in new[]
                 {
                     (good with { Port = 65536 }, "Port"),
                     (good with { MaxKeyBytes = 0 }, "MaxKeyBytes"),
                     (good with { MaxValueBytes = 0 }, "MaxValueBytes"),
                     (good with { Settings = good.Settings with { MaxQueuedBytes = 1000 } }, "MaxQueuedBytes"),
                 })
        {
            var error = Assert.Throws<ArgumentException>(() => new KevaHttpServer(SetupFor(bad), NullLoggerFactory.Instance));
            Assert.Contains(name, error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Stopping_finishes_a_request_in_flight_and_closes_the_port()
    {
        var port = FreePorts.Next();
        await using var gateway = await TestGateway.StartAsync(options => options with { Port = port });
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        gateway.Service.Before = () =>
        {
            entered.SetResult();
            return release.Task;
        };
        var pending = gateway.SendAsync("PUT", "/v1/storage/key/a", body: "v");
        await entered.Task.WaitAsync(TimeSpan.FromSeconds(10));

        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(10));
        var stopping = gateway.Server.StopAsync(deadline.Token);
        Assert.False(stopping.IsCompleted);
        release.SetResult();

        Assert.Equal(200, (await pending).Status);
        await stopping;
        await WaitUntilClosedAsync(port);
    }

    [Fact]
    public async Task Stopping_does_not_wait_beyond_its_deadline()
    {
        await using var gateway = await TestGateway.StartAsync();
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        gateway.Service.Before = () =>
        {
            entered.SetResult();
            return release.Task;
        };
        await using var connection = await gateway.ConnectAsync();
        await connection.WriteAsync("GET /v1/storage/key/a HTTP/1.1\r\nHost: a\r\n\r\n");
        await entered.Task.WaitAsync(TimeSpan.FromSeconds(10));

        var stopping = gateway.Server.StopAsync(new CancellationToken(canceled: true));
        var answer = await connection.ReadToEndAsync(); // the connection is broken though the store never answered
        release.SetResult();
        await stopping.WaitAsync(TimeSpan.FromSeconds(10));

        Assert.Empty(answer);
    }

    [Fact]
    public async Task A_client_disconnect_during_a_request_logs_no_error()
    {
        await using var gateway = await TestGateway.StartAsync();
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        gateway.Service.Before = () =>
        {
            entered.SetResult();
            return release.Task;
        };
        await using (var connection = await gateway.ConnectAsync())
        {
            await connection.WriteAsync("GET /v1/storage/key/a HTTP/1.1\r\nHost: a\r\n\r\n");
            await entered.Task.WaitAsync(TimeSpan.FromSeconds(10));
            connection.Reset();
        }

        gateway.Service.Before = null;
        release.SetResult();
        Assert.Equal(204, (await gateway.SendAsync("GET", "/v1/storage/key/a")).Status);
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(10));
        await gateway.Server.StopAsync(deadline.Token); // every request has ended
        Assert.Empty(gateway.Log.Lines);
    }

    [Fact]
    public async Task An_added_route_is_served_and_a_duplicate_route_is_refused()
    {
        var route = new HttpRoute(
            "/metrics", RouteAccess.Metrics, ("GET", exchange => exchange.SendAsync(200, "text/plain", "up 1\n"u8.ToArray())));
        await using var gateway = await TestGateway.StartAsync(moreRoutes: [route]);

        var get = await gateway.SendAsync("GET", "/metrics");
        var post = await gateway.SendAsync("POST", "/metrics");

        Assert.Equal((200, "up 1\n", "text/plain"), (get.Status, get.Text, get.Headers["content-type"]));
        Assert.Equal((405, "GET, HEAD"), (post.Status, post.Headers["allow"]));
        var clashing = SetupFor(TestGateway.OptionsFor("127.0.0.1", 0)) with
        {
            MoreRoutes = [new HttpRoute("/v1/cluster", RouteAccess.Clients, ("GET", _ => ValueTask.CompletedTask))],
        };
        Assert.Throws<ArgumentException>(() => new KevaHttpServer(clashing, NullLoggerFactory.Instance));
    }

    private static HttpApplicationSetup SetupFor(KevaHttpOptions options) =>
        new(options, TestGateway.ServicesOver(new ScriptedKeyValueService()), new RequestsUnderWay(TimeProvider.System));

    // If another test starts a program, the new process holds a copy of every socket for a moment. So a port may close a little late.
    private static Task WaitUntilClosedAsync(int port) => Services.Access.GuardedNode.UntilAsync(async () =>
    {
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(IPAddress.Loopback, port);
            return false;
        }
        catch (SocketException)
        {
            return true;
        }
    });

    private static KevaHttpServer Create(string host, int port) =>
        new(SetupFor(TestGateway.OptionsFor(host, port)), NullLoggerFactory.Instance);
}
