using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>A local HTTP server that is not a Keva node. It sends the given responses and records the requests.</summary>
internal sealed class StubHttpServer : IAsyncDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly string head;
    private readonly Func<string, string> answer;
    private readonly Task serving;

    /// <param name="body">The response body.</param>
    /// <param name="status">The status, as in the status line.</param>
    /// <param name="headers">Complete header lines.</param>
    public StubHttpServer(string body, string status = "200 OK", string headers = "")
        : this(_ => body, status, headers)
    {
    }

    /// <param name="answer">Returns the response body for the first line of a request.</param>
    /// <param name="status">The status, as in the status line.</param>
    /// <param name="headers">Complete header lines.</param>
    public StubHttpServer(Func<string, string> answer, string status = "200 OK", string headers = "")
    {
        this.answer = answer;
        head = $"HTTP/1.1 {status}\r\n{headers}Connection: close\r\nContent-Length: ";
        listener.Start();
        serving = ServeAsync();
    }

    public string Authority => listener.LocalEndpoint.ToString()!;

    public string Url => $"http://{Authority}";

    /// <summary>The first lines of the requests.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    public async ValueTask DisposeAsync()
    {
        listener.Dispose();
        await serving;
    }

    private async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                using var client = await listener.AcceptTcpClientAsync();
                await AnswerAsync(client);
            }
        }
        catch (Exception exception) when (exception is SocketException or InvalidOperationException)
        {
            // The listener was stopped.
        }
    }

    private async Task AnswerAsync(TcpClient client)
    {
        try
        {
            using var reader = new StreamReader(client.GetStream());
            var request = await reader.ReadLineAsync() ?? "";
            Requests.Enqueue(request);
            while (await reader.ReadLineAsync() is { Length: > 0 })
            {
            }

            var body = answer(request);
            await client.GetStream()
                .WriteAsync(Encoding.UTF8.GetBytes(FormattableString.Invariant($"{head}{Encoding.UTF8.GetByteCount(body)}\r\n\r\n{body}")));
        }
        catch (IOException)
        {
            // The client has gone.
        }
    }
}
