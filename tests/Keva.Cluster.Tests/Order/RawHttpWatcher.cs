using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Order;

/// <summary>Watches as a script with curl does. If the stream ends, it sends the last id to the next node.</summary>
internal sealed class RawHttpWatcher : IAsyncDisposable
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(20);

    private readonly CancellationTokenSource stop = new();
    private readonly ConcurrentQueue<(long Revision, string Key)> received = new();
    private readonly Task running;
    private volatile string id;
    private int streams;
    private long lastRevision;

    /// <param name="query">The watch's parameters, except where it begins.</param>
    public RawHttpWatcher(IReadOnlyList<string> urls, string query, string since, ClientSide? side = null)
    {
        id = since;
        running = RunAsync(urls, query, side ?? new ClientSide());
    }

    public string Id => id;

    /// <summary>The revision of the last change in <see cref="Received"/>.</summary>
    public long LastRevision => Volatile.Read(ref lastRevision);

    /// <summary>How often a node has accepted the watch.</summary>
    public int Streams => Volatile.Read(ref streams);

    /// <summary>Throws if a node has refused the watch for good.</summary>
    public (long Revision, string Key)[] Received => running.IsFaulted ? throw running.Exception.InnerException! : [.. received];

    /// <summary>Lists the prefix, and watches from the revision of that list.</summary>
    public static async Task<RawHttpWatcher> FromNowAsync(NodeUnderTest[] nodes, string prefix)
    {
        var list = await nodes[0].Client.SendAsync(HttpMethod.Get, $"/v1/storage/keys?limit=1&prefix={prefix}");
        Assert.True(list.IsSuccess, list.ToString());
        var since = list.Revision.ToString(CultureInfo.InvariantCulture);
        return new([.. nodes.Select(node => node.Url)], $"prefix={prefix}", since, nodes[0].ClientSide);
    }

    public async Task StopAsync()
    {
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        stop.Dispose();
    }

    private async Task RunAsync(IReadOnlyList<string> urls, string query, ClientSide side)
    {
        using var http = side.CreateClient(2 * Eventually.Deadline);
        for (var attempt = 0; !stop.IsCancellationRequested; attempt++)
        {
            try
            {
                await Task.Delay(attempt == 0 ? TimeSpan.Zero : RetryInterval, stop.Token);
                var url = new Uri($"{urls[attempt % urls.Count]}/v1/storage/watch?{query}&since={id}");
                using var answer = await http.GetAsync(url, HttpCompletionOption.ResponseHeadersRead, stop.Token);
                if (answer.StatusCode != HttpStatusCode.OK)
                {
                    var text = await answer.Content.ReadAsStringAsync(stop.Token);
                    Assert.True(answer.StatusCode == HttpStatusCode.ServiceUnavailable, $"the watch from {id}: {text}");
                    continue;
                }

                Interlocked.Increment(ref streams);
                await ReadAsync(await answer.Content.ReadAsStreamAsync(stop.Token));
            }
            catch (Exception exception) when (
                exception is HttpRequestException or SocketException or IOException or { InnerException: TimeoutException })
            {
                // The node is down.
            }
        }
    }

    private async Task ReadAsync(Stream body)
    {
        using var reader = new StreamReader(body);
        var begun = new List<(long Revision, string Key)>();
        string? next = null;
        while (await reader.ReadLineAsync(stop.Token) is { } line)
        {
            if (line.StartsWith("id: ", StringComparison.Ordinal))
            {
                next = line[4..];
            }
            else if (line.StartsWith("data: ", StringComparison.Ordinal))
            {
                using var change = JsonDocument.Parse(line[6..]);
                begun.Add((change.RootElement.GetProperty("revision").GetInt64(), change.RootElement.GetProperty("key").GetString()!));
            }
            else if (line.Length == 0 && next is not null)
            {
                // Changes count only with the id that follows them.
                begun.ForEach(received.Enqueue);
                Volatile.Write(ref lastRevision, begun is [.., var last] ? last.Revision : lastRevision);
                begun.Clear();
                (id, next) = (next, null);
            }
        }
    }
}
