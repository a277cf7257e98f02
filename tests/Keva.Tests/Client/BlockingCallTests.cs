using System.Net;
using System.Net.Sockets;
using System.Text;
using Keva.Client;
using Keva.Client.Requests;
using Keva.Client.Requests.Blocking;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Client;

/// <summary>A client that does its work on the calling thread.</summary>
public sealed class BlockingCallTests
{
    private const string Head = "HTTP/1.1 200 OK\r\nKeva-Node: host1\r\nETag: \"7\"\r\n";

    /// <summary>Proxies send answers in other forms than nodes do.</summary>
    public static TheoryData<string> Answers => new()
    {
        Head + "Content-Length: 5\r\n\r\nhello",
        Head + "Transfer-Encoding: chunked\r\n\r\n2\r\nhe\r\n3;x=y\r\nllo\r\n0\r\nTrailer: x\r\n\r\n",
        Head + "Connection: close\r\n\r\nhello",
        "HTTP/1.1 100 Continue\r\nX: y\r\n\r\n" + Head + "content-length: 5\r\n\r\nhello",
        Head.Replace("1.1", "1.0", StringComparison.Ordinal) + "\r\nhello",
    };

    /// <summary>Responses from servers that are not nodes. The client must survive them.</summary>
    public static TheoryData<string> ForeignResponses => new()
    {
        "SSH-2.0-OpenSSH_9.2\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello",
        Head + "Content-Length: 9999999999\r\n\r\nhello",
        Head + "Content-Length: -5\r\n\r\nhello",
        Head + "Transfer-Encoding: chunked\r\n\r\nxyz\r\n",
        Head + "Transfer-Encoding: chunked\r\n\r\n2\r\nhello\r\n0\r\n\r\n",
        Head + "Transfer-Encoding: chunked\r\nContent-Length: 2\r\n\r\n5\r\nhello\r\n0\r\n\r\n",
        Head + "Content-Length: 2\r\nContent-Length: 5\r\n\r\nhello",
        Head + "Content-Encoding: gzip\r\nContent-Length: 5\r\n\r\nhello",
        Head.Replace("200 OK", "302 Found", StringComparison.Ordinal) + "Content-Length: 0\r\n\r\n",
        Head + "Content-Length: 50\r\n\r\nhello",
        Head + "no header\r\n\r\n",
        Head + new string('x', 100_000),
        "",
    };

    [Fact]
    public async Task A_blocking_client_returns_completed_tasks()
    {
        await using var gateway = await TestGateway.StartAsync();
        await using var client = new KevaClient(gateway.Server.Addresses[0].ToString());
        var keva = client.OnCallingThread();

        for (var i = 0; i < 3; i++)
        {
            Assert.True(Result(keva.SetAsync("a/../ü", "1")) > 0);
            Assert.Equal("1", Result(keva.GetAsync("a/../ü"))?.Text);
            Assert.Null(Result(keva.GetAsync("b")));
            Assert.Null(Result(keva.TrySetAsync("a/../ü", "2", ifRevision: 1_000_000)));
            Assert.Single(Result(keva.ListPageAsync(new KevaRange { WithValues = true })).Keys);
        }

        Assert.Equal("value_too_large", Assert.Throws<KevaException>(() => Result(keva.SetAsync("a", new byte[2 << 20]))).Code);
    }

    [Fact]
    public async Task A_blocking_client_stays_on_the_calling_thread_after_WithTimeout()
    {
        using var silent = new ScriptedServer("", answersPerConnection: int.MaxValue);
        await using var client = new KevaClient(new KevaClientOptions { Addresses = silent.Url, Timeout = TimeSpan.FromHours(1) });
        var time = TimeSpan.FromMilliseconds(100);

        foreach (var keva in new[]
        {
            client.OnCallingThread().WithTimeout(time),
            client.WithTimeout(time).OnCallingThread(),
            client.OnCallingThread().OnCallingThread().WithTimeout(time),
        })
        {
            Assert.Throws<KevaException>(() => Result(keva.GetAsync("a")));
            Assert.Throws<KevaException>(() => Result(keva.SetAsync("a", "1")));
        }
    }

    /// <summary>The response to a watch never ends, and a backup may not fit into memory.</summary>
    [Fact]
    public async Task A_blocking_client_streams_watches_and_backups()
    {
        using var server = new ScriptedServer(
            Head + "Keva-Revision: 7\r\nContent-Length: 1000000\r\n\r\nid: 4\nevent: set\ndata: {\"key\":\"a\",\"revision\":4}\n\n",
            answersPerConnection: int.MaxValue);
        await using var client = new KevaClient(server.Url);
        var keva = client.OnCallingThread();
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));

        var change = await keva.WatchAsync(cancellationToken: deadline.Token).FirstAsync(deadline.Token);
        Assert.Equal(("a", 4), (change.Key, change.Revision));

        using var begun = new CancellationTokenSource();
        var destination = new FirstBytes(begun);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            keva.Operations.BackupAsync(destination, begun.Token).WaitAsync(deadline.Token));
        Assert.True(begun.IsCancellationRequested);
    }

    /// <summary>This happens after a restart of the node.</summary>
    [Fact]
    public async Task A_blocking_client_reconnects_after_the_server_closes_the_connection()
    {
        using var server = new ScriptedServer(Head + "Content-Length: 5\r\n\r\nhello", answersPerConnection: 1);
        await using var client = new KevaClient(server.Url);
        for (var i = 0; i < 5; i++)
        {
            Assert.Equal("hello", Result(client.OnCallingThread().GetAsync("a"))?.Text);
        }
    }

    [Theory]
    [MemberData(nameof(Answers))]
    public async Task A_blocking_client_reads_every_form_of_HTTP_response(string answer)
    {
        using var server = new ScriptedServer(answer, answersPerConnection: 1);
        await using var client = new KevaClient(server.Url);

        var entry = Result(client.OnCallingThread().GetAsync("a"));

        Assert.Equal(("hello", 7), (entry?.Text, entry?.Revision));
    }

    [Theory]
    [MemberData(nameof(ForeignResponses))]
    public async Task A_response_from_a_foreign_server_throws_NoAnswer(string answer)
    {
        using var server = new ScriptedServer(answer, answersPerConnection: 1);
        await using var client = new KevaClient(new KevaClientOptions { Addresses = server.Url, Timeout = TimeSpan.FromMilliseconds(200) });

        Assert.Equal(KevaException.NoAnswer, Assert.Throws<KevaException>(() => Result(client.OnCallingThread().GetAsync("a"))).Code);
    }

    /// <summary>A blocking call takes this way, too, if it is so slow that the client sends a copy of the request.</summary>
    [Theory]
    [MemberData(nameof(ForeignResponses))]
    public async Task A_response_from_a_foreign_server_fails_an_asynchronous_call_too(string answer)
    {
        using var server = new ScriptedServer(answer, answersPerConnection: 1);
        await using var client = new KevaClient(new KevaClientOptions { Addresses = server.Url, Timeout = TimeSpan.FromMilliseconds(200) });

        Assert.Equal(KevaException.NoAnswer, (await Assert.ThrowsAsync<KevaException>(() => client.GetAsync("a"))).Code);
    }

    [Fact]
    public async Task A_blocking_call_throws_if_it_times_out_or_is_cancelled_or_cannot_connect()
    {
        using var silent = new ScriptedServer("", answersPerConnection: int.MaxValue);
        await using var client = new KevaClient(new KevaClientOptions { Addresses = silent.Url, Timeout = TimeSpan.FromMilliseconds(300) });
        Assert.Contains(
            "did not answer within",
            Assert.Throws<KevaException>(() => Result(client.OnCallingThread().GetAsync("a"))).Message,
            StringComparison.Ordinal);

        using var stop = new CancellationTokenSource(TimeSpan.FromMilliseconds(100));
        var patient = client.WithTimeout(TimeSpan.FromHours(1)).OnCallingThread();
        Assert.ThrowsAny<OperationCanceledException>(() => Result(patient.GetAsync("a", stop.Token)));

        await using var nobody = new KevaClient(
            new KevaClientOptions { Addresses = "http://127.0.0.1:1", Timeout = TimeSpan.FromSeconds(3) });
        Assert.Contains(
            "Connection refused",
            Assert.Throws<KevaException>(() => Result(nobody.OnCallingThread().GetAsync("a"))).Message,
            StringComparison.Ordinal);
    }

    /// <summary>The timer of a cancellation token needs a free thread in the thread pool.</summary>
    [Fact]
    public void The_blocking_handler_times_out_without_a_timer()
    {
        using var silent = new ScriptedServer("", answersPerConnection: int.MaxValue);
        using var full = new FullServer();
        using var invoker = new HttpMessageInvoker(new BlockingHandler(ClientSettings.Resolve(new KevaClientOptions())));
        foreach (var (url, takesConnections) in new[] { (silent.Url, true), (full.Url, false) })
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, url);
            request.Options.Set(BlockingHandler.TimeLimit, TimeSpan.FromMilliseconds(100));

            var end = Assert.ThrowsAny<OperationCanceledException>(() => invoker.Send(request, CancellationToken.None));

            Assert.Equal(takesConnections, end.InnerException is not TimeoutException);
        }
    }

    [Fact]
    public async Task Idle_connections_are_closed()
    {
        using var server = new ScriptedServer(Head + "Content-Length: 5\r\n\r\nhello", answersPerConnection: int.MaxValue);
        var settings = ClientSettings.Resolve(new KevaClientOptions()) with { ConnectionLifetime = TimeSpan.FromMilliseconds(200) };
        using var invoker = new HttpMessageInvoker(new BlockingHandler(settings));
        using var request = new HttpRequestMessage(HttpMethod.Get, server.Url);

        invoker.Send(request, CancellationToken.None).Dispose();

        await server.Closed.WaitAsync(TimeSpan.FromSeconds(30));
    }

    private static T Result<T>(Task<T> call)
    {
        Assert.True(call.IsCompleted);
        return call.GetAwaiter().GetResult();
    }

    /// <summary>Cancels when the first bytes arrive.</summary>
    private sealed class FirstBytes(CancellationTokenSource begun) : MemoryStream
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            begun.Cancel();
            return ValueTask.CompletedTask;
        }
    }

    /// <summary>Answers every request with the same bytes. Closes a connection after a given number of answers.</summary>
    private sealed class ScriptedServer : IDisposable
    {
        private readonly TcpListener listener = new(IPAddress.Loopback, 0);
        private readonly byte[] answer;
        private readonly int answersPerConnection;
        private readonly TaskCompletionSource closed = new();

        public ScriptedServer(string answer, int answersPerConnection)
        {
            this.answer = Encoding.ASCII.GetBytes(answer);
            this.answersPerConnection = answersPerConnection;
            listener.Start();
            _ = ServeAsync();
        }

        public string Url => $"http://{listener.LocalEndpoint}";

        /// <summary>Complete when a client has closed a connection.</summary>
        public Task Closed => closed.Task;

        public void Dispose() => listener.Dispose();

        private async Task ServeAsync()
        {
            while (true)
            {
                try
                {
                    _ = AnswerAsync(await listener.AcceptSocketAsync());
                }
                catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
                {
                    return;
                }
            }
        }

        private async Task AnswerAsync(Socket socket)
        {
            using var connection = socket;
            var request = new byte[4096];
            for (var i = 0; i < answersPerConnection; i++)
            {
                if (await socket.ReceiveAsync(request) == 0)
                {
                    closed.TrySetResult();
                    break;
                }

                await socket.SendAsync(answer);
            }

            socket.Shutdown(SocketShutdown.Both);
        }
    }

    /// <summary>Takes no more connections, like a machine that does not answer.</summary>
    private sealed class FullServer : IDisposable
    {
        private readonly List<Socket> sockets = [];

        public FullServer()
        {
            var listener = Create();
            listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            listener.Listen(1);
            Url = $"http://{listener.LocalEndPoint}";
            for (var i = 0; i < 4; i++)
            {
                _ = Create().ConnectAsync(listener.LocalEndPoint!).ContinueWith(_ => { }, TaskScheduler.Default);
            }
        }

        public string Url { get; }

        public void Dispose() => sockets.ForEach(socket => socket.Dispose());

        private Socket Create()
        {
            sockets.Add(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
            return sockets[^1];
        }
    }
}
