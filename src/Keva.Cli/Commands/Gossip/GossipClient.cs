using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Client.Json;

namespace Keva.Cli.Commands.Gossip;

/// <summary>An HTTP client for the gossip API of one node.</summary>
internal sealed class GossipClient(NodeConnection node)
{
    /// <summary>No line in a Keva node's streamed response is longer than this.</summary>
    private const int MaxLineCharacters = 1 << 20;

    public Task<GossipMembersModel> GetMembersAsync(IEnumerable<(string Name, string Value)> filters, CancellationToken cancellation)
    {
        var query = string.Join('&', filters.Select(filter => $"{filter.Name}={Uri.EscapeDataString(filter.Value)}"));
        return node.GetAsync("/v1/members" + (query.Length > 0 ? "?" + query : ""), ApiJson.Default.GossipMembersModel, cancellation);
    }

    /// <summary>Sends a query. The task completes when the node has accepted the query. The answers follow as they arrive.</summary>
    public async Task<IAsyncEnumerable<QueryLine>> QueryAsync(QueryRequest question, CancellationToken cancellation)
    {
        var body = KevaJson.Write(question, ApiJson.Default.QueryRequest);
        var response = await node.OpenAsync(HttpMethod.Post, "/v1/query", cancellation, body);
        return ReadQueryAsync(response, cancellation);
    }

    /// <summary>
    /// Subscribes to the node's events. The sequence contains every event that happens after the task completes, each as a JSON object.
    /// </summary>
    public async Task<IAsyncEnumerable<JsonElement>> MonitorAsync(CancellationToken cancellation)
    {
        var response = await node.OpenAsync(HttpMethod.Get, "/v1/monitor", cancellation);
        return ReadLinesAsync(response, CliJson.Default.JsonElement, cancellation);
    }

    private async IAsyncEnumerable<QueryLine> ReadQueryAsync(
        HttpResponseMessage response, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var isWhole = false;
        await foreach (var line in ReadLinesAsync(response, ApiJson.Default.QueryLine, cancellation))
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
        HttpResponseMessage response, JsonTypeInfo<T> type, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using (response)
        {
            await using var stream = await response.Content.ReadAsStreamAsync(cancellation);
            using var reader = new StreamReader(stream);
            while (await ReadLineAsync(reader, cancellation) is { } line)
            {
                yield return Parse(line, type);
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

    private static T Parse<T>(string line, JsonTypeInfo<T> type) =>
        line.Length <= MaxLineCharacters
            ? KevaJson.Read(Encoding.UTF8.GetBytes(line), type)
            : throw KevaJson.NotReadable(null);
}
