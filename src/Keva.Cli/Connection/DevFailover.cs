using System.Net;
using System.Net.Sockets;
using Keva.Cli.Hosting;
using Keva.Client.Requests;

namespace Keva.Cli.Connection;

/// <summary>
/// Leads a command from the default address to the other nodes of <c>keva dev</c>, if the first node does not serve. It asks only the ports
/// in the <see cref="DevRecord"/>, and uses only the nodes that name the recorded cluster.
/// </summary>
internal static class DevFailover
{
    // Windows needs 2 s to report a refused connection.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns null if the command must use the address as it is.</summary>
    public static async Task<NodeAddress?> FindAsync(NodeAddress address)
    {
        if (address.Source != NodeAddress.Default || DevRecord.Read() is not { } record)
        {
            return null;
        }

        // The probes have no token, because any program may listen at these ports.
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false }) { Timeout = Timeout };
        return await FindAsync(address, record, url => ProbeAsync(client, url));
    }

    /// <param name="probe">Returns null if nothing listens at the URL.</param>
    public static async Task<NodeAddress?> FindAsync(NodeAddress address, DevRecord record, Func<Uri, Task<Answer?>> probe)
    {
        // Whatever else listens at the default address is what the user means.
        var first = await probe(address.Url);
        if (first is not null && (first.IsReady || first.ClusterId != record.ClusterId))
        {
            return null;
        }

        var urls = record.Ports.Select(port => new Uri(FormattableString.Invariant($"http://127.0.0.1:{port}"))).ToArray();
        var answers = await Task.WhenAll(urls.Select(probe));
        var members = urls.Where((_, at) => answers[at]?.ClusterId == record.ClusterId).ToArray();
        if (members.Length == 0)
        {
            return null;
        }

        return address with { Url = members[0], Others = [.. members[1..], address.Url], ClusterId = record.ClusterId };
    }

    /// <summary>Returns null only if the connection is refused. A silent server may be a paused node of any cluster.</summary>
    public static async Task<Answer?> ProbeAsync(HttpClient client, Uri url)
    {
        try
        {
            using var response = await client.GetAsync(new Uri(url, "/health/ready"), HttpCompletionOption.ResponseHeadersRead);
            var id = response.Headers.TryGetValues(ExpectedCluster.AnswerHeader, out var ids) ? ids.First() : null;
            return new Answer(id, response.StatusCode == HttpStatusCode.OK);
        }
        catch (HttpRequestException failure) when (failure.HttpRequestError == HttpRequestError.ConnectionError)
        {
            return null;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException or SocketException)
        {
            return new Answer(ClusterId: null, IsReady: false);
        }
    }

    /// <param name="ClusterId">Null if the server names no cluster.</param>
    internal sealed record Answer(string? ClusterId, bool IsReady);
}
