using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;

namespace Keva.Client.Requests.Blocking;

/// <summary>A connection over which one thread at a time sends an HTTP/1.1 request and reads the answer.</summary>
/// <param name="connection">The connection to the node.</param>
/// <param name="stream">The stream to read and write. It is either the connection itself or a TLS stream on top of the connection.</param>
internal sealed class BlockingConnection(TimedConnection connection, Stream stream) : IDisposable
{
    private readonly long opened = Environment.TickCount64;
    private readonly ResponseReader reader = new(stream);

    /// <summary>Whether the node keeps the connection open for another request after the last answer.</summary>
    public bool IsKeptAlive { get; private set; }

    /// <summary>Whether any part of the current answer has arrived.</summary>
    public bool HasAnswered => reader.HasStarted;

    /// <summary>
    /// Whether an idle connection can take a request. If the idle socket is readable, that means that the node has closed the connection.
    /// </summary>
    public bool IsUsable(TimeSpan lifetime)
    {
        try
        {
            return Environment.TickCount64 - opened < lifetime.TotalMilliseconds && !connection.Socket.Poll(0, SelectMode.SelectRead);
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }

    /// <param name="request">The request.</param>
    /// <param name="deadline">The deadline for the complete answer, as a value of <see cref="Environment.TickCount64"/>.</param>
    /// <exception cref="IOException">The connection has ended, the time limit is reached, or the answer is not HTTP.</exception>
    public HttpResponseMessage Exchange(HttpRequestMessage request, long deadline)
    {
        connection.Deadline = deadline;
        reader.Reset();
        Write(request);
        var (status, isHttp11) = reader.ReadStatus();
        var response = new HttpResponseMessage((HttpStatusCode)status) { RequestMessage = request };
        var contentHeaders = new List<(string Name, string Value)>();
        while (reader.ReadHeader() is { } header)
        {
            if (!response.Headers.TryAddWithoutValidation(header.Name, header.Value))
            {
                contentHeaders.Add(header);
            }
        }

        var length = ParseLength(ValueOf("Content-Length"));
        var isChunked = response.Headers.TransferEncodingChunked == true;
        var hasBody = request.Method != HttpMethod.Head
            && response.StatusCode is not (HttpStatusCode.NoContent or HttpStatusCode.NotModified);
        response.Content = new ByteArrayContent(hasBody ? ReadBody(isChunked, length) : []);
        foreach (var (name, value) in contentHeaders)
        {
            response.Content.Headers.TryAddWithoutValidation(name, value);
        }

        IsKeptAlive = isHttp11 && response.Headers.ConnectionClose != true && (!hasBody || isChunked || length is not null);
        return response;

        string? ValueOf(string name) => contentHeaders.Find(header => header.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Value;
    }

    public void Dispose() => stream.Dispose();

    private static long? ParseLength(string? text)
    {
        if (text is null)
        {
            return null;
        }

        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var length))
        {
            throw new IOException("the length of the answer is not a number");
        }

        return length;
    }

    private byte[] ReadBody(bool isChunked, long? length)
    {
        if (isChunked)
        {
            return reader.ReadChunks();
        }

        return length is { } known ? reader.ReadBody(known) : reader.ReadToEnd();
    }

    private void Write(HttpRequestMessage request)
    {
        var node = request.RequestUri!;
        using var message = new MemoryStream();
        using (var head = new StreamWriter(message, Encoding.Latin1, leaveOpen: true) { NewLine = "\r\n" })
        {
            var host = node.HostNameType == UriHostNameType.IPv6 ? $"[{node.IdnHost}]" : node.IdnHost;
            head.WriteLine($"{request.Method.Method} {node.PathAndQuery} HTTP/1.1");
            if (!request.Headers.NonValidated.Contains("Host"))
            {
                head.WriteLine(node.IsDefaultPort ? $"Host: {host}" : FormattableString.Invariant($"Host: {host}:{node.Port}"));
            }

            WriteHeaders(head, request.Headers);
            if (request.Content is { } content)
            {
                // .NET adds the Content-Length header only when this property is read.
                var length = content.Headers.ContentLength;
                WriteHeaders(head, content.Headers);
                if (!content.Headers.NonValidated.Contains("Content-Length"))
                {
                    head.WriteLine(string.Create(CultureInfo.InvariantCulture, $"Content-Length: {length}"));
                }
            }

            head.WriteLine();
        }

        request.Content?.CopyTo(message, context: null, CancellationToken.None);
        stream.Write(message.GetBuffer(), 0, (int)message.Length);
    }

    private static void WriteHeaders(StreamWriter head, HttpHeaders headers)
    {
        foreach (var (name, value) in headers.NonValidated)
        {
            head.WriteLine($"{name}: {value}");
        }
    }
}
