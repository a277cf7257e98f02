using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Keva.Client;
using Keva.Client.Json;

namespace Keva.Cli.Commands.Gossip;

/// <summary>An HTTP client for the gossip API of one node.</summary>
internal sealed class GossipClient(NodeConnection node)
{
    /// <summary>No line in a Keva node's streamed response is longer than this.</summary>
    private const int MaxLineCharacters = 1 << 20;

    public Task<MemberList> GetMembersAsync(IEnumerable<(string Name, string Value)> filters, CancellationToken cancellation)
    {
        var query = string.Join('&', filters.Select(filter => $"{filter.Name}={Uri.EscapeDataString(filter.Value)}"));
        return node.GetAsync<MemberList>("/v1/members" + (query.Length > 0 ? "?" + query : ""), cancellation);
    }

    /// <summary>Sends a query. The task completes when the node has accepted the query. The answers follow as they arrive.</summary>
    public async Task<IAsyncEnumerable<QueryLine>> QueryAsync(object question, CancellationToken cancellation)
    {
        var response = await node.OpenAsync(HttpMethod.Post, "/v1/query", cancellation, question);
        return ReadQueryAsync(response, cancellation);
    }

    /// <summary>
    /// Subscribes to the node's events. The sequence contains every event that happens after the task completes, each as a JSON object.
    /// </summary>
    public async Task<IAsyncEnumerable<JsonElement>> MonitorAsync(CancellationToken cancellation)
    {
        var response = await node.OpenAsync(HttpMethod.Get, "/v1/monitor", cancellation);
        return ReadLinesAsync<JsonElement>(response, cancellation);
    }

    private async IAsyncEnumerable<QueryLine> ReadQueryAsync(
        HttpResponseMessage response, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var isWhole = false;
        await foreach (var line in ReadLinesAsync<QueryLine>(response, cancellation))
        {
            isWhole |= line.Type == "done";
            yield return line;
        }

        if (!isWhole)
        {
            throw new KevaException(KevaException.NoAnswer, "The node stopped answering before the query ended.");
        }
    }

    private async IAsyncEnumerable<T> ReadLinesAsync<T>(
        HttpResponseMessage response, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using (response)
        {
            await using var stream = await response.Content.ReadAsStreamAsync(cancellation);
            using var reader = new StreamReader(stream);
            while (await ReadLineAsync(reader, cancellation) is { } line)
            {
                yield return Parse<T>(line);
            }
        }
    }

    /// <summary>Returns null at the end of the HTTP response. A broken connection counts as the end, too.</summary>
    private static async Task<string?> ReadLineAsync(StreamReader reader, CancellationToken cancellation)
    {
        try
        {
            return await reader.ReadLineAsync(cancellation);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static T Parse<T>(string line) =>
        line.Length <= MaxLineCharacters
            ? KevaJson.Read(Encoding.UTF8.GetBytes(line), CliJson.TypeOf<T>())
            : throw KevaJson.NotReadable(null);
}
