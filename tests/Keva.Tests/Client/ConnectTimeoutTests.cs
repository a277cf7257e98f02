using System.Net;
using System.Net.Sockets;
using Keva.Client;
using Keva.Client.Requests;
using Keva.Client.Requests.Blocking;

namespace Keva.Tests.Client;

/// <summary>The client gives up soon on a machine that does not answer, but waits for a node that is only busy.</summary>
public sealed class ConnectTimeoutTests : IDisposable
{
    private readonly Socket listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly HttpClient http = new(ClientSettings.Resolve(new KevaClientOptions()).CreateHandler());

    public ConnectTimeoutTests()
    {
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen(backlog: 1);
    }

    private Uri Url => new($"https://{listener.LocalEndPoint}/");

    public void Dispose()
    {
        http.Dispose();
        listener.Dispose();
    }

    [Fact]
    public async Task A_TLS_handshake_may_outlast_the_TCP_connect_timeout()
    {
        var request = http.GetAsync(Url);
        using var accepted = await listener.AcceptAsync();

        // A slow server, whose late answer is no handshake.
        await Task.Delay(ClientSettings.TcpTimeout * 1.25);
        await accepted.SendAsync("HTTP/1.1 400 Bad Request\r\n\r\n"u8.ToArray());

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => request);
        Assert.Equal(HttpRequestError.SecureConnectionError, failure.HttpRequestError);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_name_whose_first_address_is_dead_is_reached_at_its_second_address(bool isBlocking)
    {
        var port = ((IPEndPoint)listener.LocalEndPoint!).Port;
        var second = OperatingSystem.IsMacOS() ? IPAddress.IPv6Loopback : IPAddress.Parse("127.0.0.2");
        using var alive = new TcpListener(second, port);
        alive.Start();
        var others = Enumerable.Range(0, 4).Select(_ => new TcpClient()).ToList();
        others.ForEach(other => _ = other.ConnectAsync(IPAddress.Loopback, port));
        IPAddress[] addresses = [IPAddress.Loopback, second];

        // The first attempt alone would outlast the test's deadline.
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var socket = isBlocking
            ? TimedConnection.Open(addresses, port, long.MaxValue, deadline.Token).Socket
            : await Dialer.ConnectAsync(addresses, port, TimeSpan.FromHours(1), deadline.Token);

        others.ForEach(other => other.Dispose());
        Assert.Equal(alive.LocalEndpoint, socket.RemoteEndPoint);
    }

    [Fact]
    public async Task A_machine_that_accepts_no_connection_is_a_connection_error()
    {
        // Once its backlog is full, the listener ignores or refuses further connections.
        var others = Enumerable.Range(0, 4).Select(_ => new TcpClient()).ToList();
        others.ForEach(other => _ = other.ConnectAsync((IPEndPoint)listener.LocalEndPoint!));

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync(Url));

        others.ForEach(other => other.Dispose());
        Assert.Equal(HttpRequestError.ConnectionError, failure.HttpRequestError);
    }
}
