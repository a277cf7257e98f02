using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Keva.Client;
using Keva.Client.Requests;
using Keva.Tests.Node.Security;

namespace Keva.Tests.Client;

/// <summary>What both of the client's handlers do on real connections. The clock stands still, so no proof expires by itself.</summary>
public sealed class ClientConnectionTests : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);
    private static readonly NodeRequest Read = new("get", HttpMethod.Get, "/read");
    private static readonly NodeRequest Delete = new("delete", HttpMethod.Delete, "/delete");

    private readonly ManualTime time = new();
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);

    /// <summary>Returns the body for a request's head, or null to close the connection.</summary>
    private Func<string, string?> answer = _ => "";
    private CertificateFolder? certificates;

    public ClientConnectionTests()
    {
        listener.Start();
        _ = Task.Run(AcceptAsync);
    }

    public void Dispose() => listener.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_handler_never_repeats_a_write_silently(bool isBlocking)
    {
        using var connections = Connect();
        var node = NodeAt("http://127.0.0.1");
        await AskAsync(connections, isBlocking, node, Read);
        var count = 0;
        answer = _ => ++count == 1 ? null : "";

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => AskAsync(connections, isBlocking, node, Delete));

        Assert.True(NodeFailure.Of(node, failure, TimeSpan.Zero).MayHaveActed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_silent_reconnect_a_member_must_prove_its_cluster_again(bool isBlocking)
    {
        using var connections = Connect();
        var node = NodeAt("http://127.0.0.1", isGiven: false);
        answer = _ => """{"cluster":"c","cluster_id":"ours","term":1,"members":[]}""";
        await AskAsync(connections, isBlocking, node, Read);
        var paths = new List<string>();
        answer = head =>
        {
            paths.Add(head.Split(' ')[1]);
            return paths.Count == 1 ? null : "theirs";
        };

        await Assert.ThrowsAsync<HttpRequestException>(() => AskAsync(connections, isBlocking, node, Read));

        Assert.Equal(["/read", "/v1/cluster"], paths);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_certificate_at_a_chosen_address_must_have_the_given_name(bool isBlocking)
    {
        using var folder = certificates = Issue();
        using var connections = Connect(folder.Ca);

        await AskAsync(connections, isBlocking, NodeAt("https://host1", IPAddress.Loopback), Read);

        await AssertUntrustedAsync(AskAsync(connections, isBlocking, NodeAt("https://host2", IPAddress.Loopback), Read));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task New_connections_follow_the_file_of_authorities(bool isBlocking)
    {
        using CertificateFolder old = Issue(), next = Issue();
        using var connections = Connect(old.Ca);
        await AssertUntrustedAsync(AskNodeOfAsync(next));

        await File.AppendAllTextAsync(old.Ca, "\n" + await File.ReadAllTextAsync(next.Ca));
        await AskNodeOfAsync(next);
        await AskNodeOfAsync(old);

        File.Copy(next.Ca, old.Ca, overwrite: true);
        await AssertUntrustedAsync(AskNodeOfAsync(old));
        await AssertUntrustedAsync(AskNodeOfAsync(next, "host2"));

        await File.WriteAllTextAsync(old.Ca, "-----BEGIN CERT");
        await AskNodeOfAsync(next);
        File.Delete(old.Ca);
        await AskNodeOfAsync(next);

        Task AskNodeOfAsync(CertificateFolder folder, string name = "host1")
        {
            certificates = folder;
            return AskAsync(connections, isBlocking, NodeAt($"https://{name}", IPAddress.Loopback), Read with { Path = "/close" });
        }
    }

    private static CertificateFolder Issue()
    {
        var folder = new CertificateFolder();
        folder.Issue("host1");
        return folder;
    }

    private static async Task AskAsync(NodeConnections connections, bool isBlocking, NodeEndpoint node, NodeRequest request)
    {
        using var end = new CancellationTokenSource(Deadline);
        var response = await (isBlocking ? connections.Blocking : connections).SendAsync(node, request, Deadline, end.Token);
        await NodeConnections.ReadAsync(response, end.Token);
    }

    private NodeConnections Connect(string? authorities = null) =>
        new(ClientSettings.Resolve(new KevaClientOptions { AuthorityFile = authorities }), runtime: new ClientRuntime(time));

    private async Task AssertUntrustedAsync(Task request)
    {
        var exception = await Assert.ThrowsAsync<HttpRequestException>(() => request);
        var failure = NodeFailure.Of(NodeAt("https://host1"), exception, TimeSpan.Zero);

        var reason = Assert.IsType<UntrustedCertificateException>(exception.GetBaseException());
        Assert.True(failure.IsRefusal);
        Assert.Contains(reason.Message, failure.Error.Message, StringComparison.Ordinal);
    }

    private NodeEndpoint NodeAt(string url, IPAddress? address = null, bool isGiven = true) =>
        new(new Uri($"{url}:{((IPEndPoint)listener.LocalEndpoint).Port}"), new ExpectedCluster(time, "ours"), isGiven, address);

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                _ = ServeAsync(await listener.AcceptSocketAsync());
            }
        }
        catch (Exception exception) when (exception is SocketException or InvalidOperationException)
        {
            // The test is over.
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        await using var plain = new NetworkStream(socket, ownsSocket: true);
        await using Stream stream = certificates is null ? plain : new SslStream(plain);
        try
        {
            if (stream is SslStream tls)
            {
                using var own = X509Certificate2.CreateFromPemFile($"{certificates!.Path}/host1.pem", $"{certificates.Path}/host1-key.pem");
                await tls.AuthenticateAsServerAsync(own);
            }

            using var reader = new StreamReader(stream);
            while (await reader.ReadLineAsync() is { } head && answer(head) is { } body)
            {
                while (await reader.ReadLineAsync() is { Length: > 0 })
                {
                    // Skip the headers.
                }

                var close = head.Contains("/close", StringComparison.Ordinal) ? "Connection: close\r\n" : "";
                var (status, cluster) = body == "theirs" ? ("421 Misdirected Request", "theirs") : ("200 OK", "ours");
                var headers = $"Keva-Node: host1\r\nKeva-Cluster: {cluster}\r\n{close}Content-Length: {body.Length}";
                await stream.WriteAsync(Encoding.UTF8.GetBytes($"HTTP/1.1 {status}\r\n{headers}\r\n\r\n{body}"));
            }
        }
        catch (Exception exception) when (exception is IOException or AuthenticationException)
        {
            // The client has refused the certificate.
        }
    }
}
