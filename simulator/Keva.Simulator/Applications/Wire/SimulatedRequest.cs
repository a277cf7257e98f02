using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Keva.Client.Requests;
using Keva.Simulator.World;
using Microsoft.AspNetCore.Http;

namespace Keva.Simulator.Applications.Wire;

/// <summary>
/// The client's end of one request, with a connection of its own. It fails with the exceptions of <see cref="SocketsHttpHandler"/>. A
/// request that has left may arrive even after its caller has given up.
/// </summary>
internal sealed class SimulatedRequest(
    SimulatedCluster cluster, ClientLink link, HttpRequestMessage message, byte[] body, Destination destination, long number)
{
    private const int MaxTracedBytes = 4096;

    private readonly TaskCompletionSource<HttpResponseMessage> response = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Pipe content = new(new PipeOptions(pauseWriterThreshold: 0, useSynchronizationContext: false));
    private readonly Direction toClient = new(cluster, link.Host);
    private Direction? toNode;
    private ServedRequest? served;

    public string Method => message.Method.Method;

    public string Target => message.RequestUri!.PathAndQuery;

    public Destination Destination => destination;

    public TimeSpan SentAt { get; } = cluster.World.Now;

    public TimeSpan? ClosedAt { get; private set; }

    /// <summary>Whether the client itself has ended the request before an answer.</summary>
    public bool WasAbandoned { get; private set; }

    /// <summary>The status of a node's answer that has arrived whole; otherwise 0.</summary>
    public int Status { get; private set; }

    /// <summary>Lets a script decide what happens to the request.</summary>
    public Passage? RequestPassage { get; set; }

    /// <summary>Lets a script decide what happens to the answer.</summary>
    public Passage? AnswerPassage { get; set; }

    public async Task<HttpResponseMessage> SendAsync(CancellationToken cancellation)
    {
        Send();
        try
        {
            return await response.Task.WaitAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            Log("is abandoned");
            (WasAbandoned, Status) = (true, 0);
            Close();
            throw;
        }
    }

    /// <summary>The node has flushed a piece of its answer.</summary>
    public void Answer(int status, IHeaderDictionary headers, byte[] piece, bool isLast)
    {
        var passage = AnswerPassage ?? link.DrawPassage();
        var isWhole = isLast && !passage.Breaks;
        Deliver(passage, () =>
        {
            Status = isWhole ? status : 0;
            Receive(status, headers, passage.Breaks ? piece[..(piece.Length / 2)] : piece, isWhole);
        });
        if (passage.Breaks)
        {
            Reset();
        }
    }

    /// <summary>The node or the network has closed the connection.</summary>
    public void Reset() => Deliver(link.DrawPassage(), () =>
    {
        var reset = new IOException("The connection was reset.");
        if (response.Task.IsCompleted)
        {
            Log("is cut short");
            content.Writer.Complete(reset);
            Close();
        }
        else if (destination.IsProxy)
        {
            Receive(StatusCodes.Status502BadGateway, new HeaderDictionary(), [], isLast: true);
        }
        else
        {
            Fail(HttpRequestError.ResponseEnded, reset);
        }
    });

    public void Close()
    {
        if (ClosedAt is null)
        {
            ClosedAt = cluster.World.Now;
            link.OnClosed(this);
            if (served is { IsEnded: false })
            {
                toNode!.Send(link.DrawPassage(), served.OnClientGone);
            }
        }
    }

    public override string ToString() => $"{link.Host} #{number} {Method} {message.RequestUri!.OriginalString}";

    private void Send()
    {
        var passage = RequestPassage ?? link.DrawPassage();

        // With the body in it, two traces differ at the request that has read the real clock, and not at some later hash of the store.
        var traced = body[..Math.Min(body.Length, MaxTracedBytes)];
        var text = Encoding.ASCII.GetString(Array.ConvertAll(traced, one => one < ' ' ? (byte)'.' : one));
        Log($"goes to {destination.Front?.ToString() ?? "no node"} {text}".TrimEnd());
        if (destination is { Front: null, IsProxy: false })
        {
            var error = new SocketException((int)(destination.IsSilent ? SocketError.TimedOut : SocketError.ConnectionRefused));
            Deliver(destination.IsSilent ? new(ClientSettings.TcpTimeout) : passage, () => Fail(HttpRequestError.ConnectionError, error));
        }
        else if (message.RequestUri!.Scheme == Uri.UriSchemeHttps && !destination.IsProxy)
        {
            Deliver(passage, () => Fail(HttpRequestError.SecureConnectionError, new IOException("The server speaks no TLS.")));
        }
        else if (destination.Front is not { } front || passage.Breaks)
        {
            Reset();
        }
        else
        {
            served = front.Accept(this, message, body);
            toNode = new Direction(cluster, front.Host);
            toNode.Send(passage, () => _ = front.ServeAsync(served));
        }
    }

    private void Deliver(Passage passage, Action arrive) => toClient.Send(passage, () =>
    {
        if (ClosedAt is null)
        {
            arrive();
        }
    });

    private void Receive(int status, IHeaderDictionary headers, byte[] piece, bool isLast)
    {
        content.Writer.Write(piece);
        _ = content.Writer.FlushAsync(CancellationToken.None).AsTask();
        if (!response.Task.IsCompleted)
        {
            Log($"gets {status}");
            var answer = new HttpResponseMessage((HttpStatusCode)status) { Content = new Body(this), RequestMessage = message };
            foreach (var (name, value) in headers)
            {
                _ = answer.Headers.TryAddWithoutValidation(name, value.ToString())
                    || answer.Content.Headers.TryAddWithoutValidation(name, value.ToString());
            }

            response.SetResult(answer);
        }

        if (isLast)
        {
            content.Writer.Complete();
            Close();
        }
    }

    private void Fail(HttpRequestError error, Exception cause)
    {
        Log($"fails: {error}");
        response.SetException(new HttpRequestException(error, cause.Message, cause));
        Close();
    }

    private void Log(string what) => cluster.Log($"{this} {what}");

    private sealed class Body(SimulatedRequest request) : StreamContent(request.content.Reader.AsStream(leaveOpen: true))
    {
        // For a derived class, StreamContent would ignore the token.
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken) =>
            request.content.Reader.CopyToAsync(stream, cancellationToken);

        protected override void Dispose(bool disposing)
        {
            request.Close();
            base.Dispose(disposing);
        }
    }
}
