using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Keva.Tests.Node.Security;

/// <summary>
/// Clients that write continuously to all nodes, each key once. They use HTTPS if the node accepts it. A client retries a failed write at
/// the next node until the write is acknowledged.
/// </summary>
internal sealed class WriteLoad : IAsyncDisposable
{
    private const int Writers = 3;
    private const int More = 20;

    private readonly SecuredCluster cluster;
    private readonly HttpClient http;
    private readonly CancellationTokenSource stop = new();
    private readonly ConcurrentQueue<string> acknowledged = new();
    private readonly Task writing;
    private int failures;

    public WriteLoad(SecuredCluster cluster, string ca)
    {
        (this.cluster, http) = (cluster, SecuredCluster.ClientTrusting(ca));
        writing = Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => Task.Run(() => WriteAsync(writer))));
    }

    /// <summary>How many attempts were not acknowledged.</summary>
    public int Failures => failures;

    public Task WaitForMoreAsync()
    {
        var wanted = acknowledged.Count + More;
        return cluster.EventuallyAsync(() => acknowledged.Count >= wanted, $"{More} more writes are acknowledged");
    }

    /// <summary>Stops the clients, and returns the acknowledged keys.</summary>
    public async Task<IReadOnlyCollection<string>> StopAsync()
    {
        await stop.CancelAsync();
        await writing;
        return acknowledged;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        http.Dispose();
        stop.Dispose();
    }

    private async Task WriteAsync(int writer)
    {
        var attempt = writer;
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            var key = string.Create(CultureInfo.InvariantCulture, $"{writer}-{number}");
            while (!stop.IsCancellationRequested
                && !await TryWriteAsync(key, SecuredCluster.Names[attempt % 3], "https")
                && !await TryWriteAsync(key, SecuredCluster.Names[attempt % 3], "http"))
            {
                Interlocked.Increment(ref failures);
                attempt++;
                await Task.Delay(10, CancellationToken.None);
            }
        }
    }

    private async Task<bool> TryWriteAsync(string key, string node, string scheme)
    {
        try
        {
            using var content = new ByteArrayContent(Encoding.UTF8.GetBytes(key));
            using var written = await http.PutAsync(new Uri($"{scheme}://{cluster.AuthorityOf(node)}/v1/storage/key/{key}"), content);
            if (written.IsSuccessStatusCode)
            {
                acknowledged.Enqueue(key);
            }
            else
            {
                cluster.Log.Add($"client: {scheme} to {node} got {(int)written.StatusCode}: {await written.Content.ReadAsStringAsync()}");
            }

            return written.IsSuccessStatusCode;
        }
        catch (Exception exception) when (exception is HttpRequestException or SocketException)
        {
            cluster.Log.Add($"client: {scheme} to {node} failed: {exception.GetBaseException().Message}");
            return false;
        }
    }
}
