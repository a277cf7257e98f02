using System.Globalization;
using System.Net;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Verification;

/// <summary>A request that has reached a <see cref="TamperingProxy"/>.</summary>
internal sealed record InterceptedRequest(string Method, string Path)
{
    /// <summary>Whether the request is about one key of <c>keva verify</c>.</summary>
    public bool IsAboutKey => Path.StartsWith("/v1/storage/key/keva-verify", StringComparison.Ordinal);
}

/// <summary>Stands between clients and a node, and passes on requests and answers. The test can have it answer something else.</summary>
internal sealed class TamperingProxy : IAsyncDisposable
{
    // HttpListener writes these itself.
    private static readonly string[] OwnHeaders = ["Content-Length", "Transfer-Encoding", "Date", "Server", "Connection", "Keep-Alive"];

    private readonly HttpListener listener = new();
    private readonly CancellationTokenSource ended = new();
    private readonly HttpClient watches;
    private readonly NodeClient node;
    private readonly Func<InterceptedRequest, Func<Task<Answer>>, Task<Answer>> answer;
    private readonly Task serving;

    /// <param name="behind">The node that gets the requests.</param>
    /// <param name="answer">Returns the answer to a request. Its second argument sends the request to the node.</param>
    public TamperingProxy(NodeUnderTest behind, Func<InterceptedRequest, Func<Task<Answer>>, Task<Answer>> answer)
    {
        this.answer = answer;
        node = new NodeClient(behind.Url);
        watches = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(behind.Url) };
        Url = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{FreePorts.Next()}");
        listener.Prefixes.Add(Url + "/");
        listener.Start();
        serving = ServeAsync();
    }

    public string Url { get; }

    /// <summary>Whether the list of members has this proxy's address for the node. If not, a client can fail over to the node.</summary>
    public bool HidesNode { get; set; }

    public async ValueTask DisposeAsync()
    {
        listener.Close();
        await ended.CancelAsync();
        await serving;
        node.Dispose();
        watches.Dispose();
        ended.Dispose();
    }

    private async Task ServeAsync()
    {
        var inFlight = new List<Task>();
        try
        {
            while (true)
            {
                inFlight.Add(AnswerAsync(await listener.GetContextAsync()));
                inFlight.RemoveAll(task => task.IsCompletedSuccessfully);
            }
        }
        catch (Exception exception) when (exception is HttpListenerException or ObjectDisposedException)
        {
            await Task.WhenAll(inFlight);
        }
    }

    private async Task AnswerAsync(HttpListenerContext context)
    {
        try
        {
            using var body = new MemoryStream();
            await context.Request.InputStream.CopyToAsync(body);
            var request = new InterceptedRequest(context.Request.HttpMethod, context.Request.RawUrl!);
            if (request.Path.StartsWith("/v1/storage/watch", StringComparison.Ordinal))
            {
                await ForwardWatchAsync(request.Path, context.Response);
                return;
            }

            var given = await answer(
                request,
                () => node.SendAsync(
                    HttpMethod.Parse(request.Method),
                    request.Path,
                    context.Request.HasEntityBody ? body.ToArray() : null,
                    context.Request.ContentType));

            if (HidesNode && request.Path == "/v1/cluster")
            {
                var view = given.Text.Replace(watches.BaseAddress!.Authority, new Uri(Url).Authority, StringComparison.Ordinal);
                given = given with { Body = Encoding.UTF8.GetBytes(view) };
            }

            var response = context.Response;
            response.StatusCode = (int)given.Status;
            foreach (var (name, value) in given.Headers.Where(header => !OwnHeaders.Contains(header.Key, StringComparer.OrdinalIgnoreCase)))
            {
                response.Headers[name] = value;
            }

            response.ContentLength64 = given.Body.Length;
            await response.OutputStream.WriteAsync(given.Body);
            response.Close();
        }
        catch (Exception exception)
            when (exception is HttpListenerException or HttpRequestException or ObjectDisposedException or IOException)
        {
            // The client or the node has gone.
            context.Response.Abort();
        }
    }

    private async Task ForwardWatchAsync(string path, HttpListenerResponse response)
    {
        try
        {
            using var given = await watches.GetAsync(path, HttpCompletionOption.ResponseHeadersRead, ended.Token);
            response.StatusCode = (int)given.StatusCode;
            response.ContentType = given.Content.Headers.ContentType?.ToString();
            foreach (var (name, values) in given.Headers.Where(header => header.Key.StartsWith("Keva-", StringComparison.Ordinal)))
            {
                response.Headers[name] = values.First();
            }

            response.SendChunked = true;
            await given.Content.CopyToAsync(response.OutputStream, ended.Token);
            response.Close();
        }
        catch (OperationCanceledException)
        {
            response.Abort();
        }
    }
}
