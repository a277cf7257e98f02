using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Keva.Linearizability;

namespace Keva.Cluster.Tests.Harness.History;

/// <summary>
/// A client that sends one request at a time and records the outcome. It uses a bare connection, because an ordinary HTTP client would
/// retry on its own.
/// </summary>
internal sealed class RecordedClient(int number, HistoryRecorder history) : IDisposable
{
    private enum CallOutcome
    {
        Done,
        NotDone,
        Unknown,
    }

    private readonly Dictionary<NodeUnderTest, BareHttpConnection> connections = [];

    /// <summary>Short, because a client that waits for a paused node tests nothing.</summary>
    public static TimeSpan UsualTimeout { get; } = TimeSpan.FromMilliseconds(700);

    /// <summary>How long the client waits for an answer. The node itself may keep working on a write for much longer.</summary>
    public TimeSpan MaxWait { get; init; } = UsualTimeout;

    public void Dispose()
    {
        foreach (var connection in connections.Values)
        {
            connection.Dispose();
        }
    }

    public Task<Operation?> ReadAsync(NodeUnderTest node, string key, bool byLease = false, CancellationToken cancellation = default) =>
        AskAsync(
            node,
            byLease ? BareHttpConnection.GetRequest(key, "?consistency=lease") : BareHttpConnection.GetRequest(key),
            NewOperation(OperationKind.Read, key, byLease ? $"{node.Name}, by lease" : node.Name),
            cancellation);

    /// <param name="node">The node that gets the request.</param>
    /// <param name="key">The key to set.</param>
    /// <param name="value">The new value.</param>
    /// <param name="size">The minimum number of digits in the value.</param>
    /// <param name="cancellation">Cancelling leaves the outcome unknown.</param>
    public Task<Operation?> SetAsync(NodeUnderTest node, string key, long value, int size = 1, CancellationToken cancellation = default) =>
        AskAsync(
            node,
            BareHttpConnection.SetRequest(key, Encoding.ASCII.GetBytes(value.ToString($"d{size}", CultureInfo.InvariantCulture))),
            NewOperation(OperationKind.Set, key, node.Name) with { Value = value },
            cancellation);

    public Task<Operation?> DeleteAsync(NodeUnderTest node, string key, CancellationToken cancellation = default) =>
        AskAsync(node, BareHttpConnection.DeleteRequest(key), NewOperation(OperationKind.Delete, key, node.Name), cancellation);

    private Operation NewOperation(OperationKind kind, string key, string note) =>
        new() { Client = number, Key = key, Kind = kind, Note = note, Invoked = Stopwatch.GetTimestamp() };

    /// <summary>The operation with its answer; null if it is not known to have been done.</summary>
    private async Task<Operation?> AskAsync(NodeUnderTest node, byte[] request, Operation asked, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(MaxWait);
        if (await TryConnectAsync(node, limit.Token) is not { } connection)
        {
            return null;
        }

        var outcome = CallOutcome.Unknown;
        var operation = asked;
        try
        {
            await connection.SendAsync(request, limit.Token);
            var status = await connection.ReadAnswerAsync(limit.Token);
            var completed = Stopwatch.GetTimestamp();
            outcome = OutcomeOf(connection, status);
            operation = outcome == CallOutcome.Done ? WithAnswer(asked, connection, status) with { Completed = completed } : asked;
        }
        catch (Exception exception) when (IsLost(exception))
        {
            connections.Remove(node);
            connection.Dispose();
        }

        // An unanswered read observed nothing, so the history omits it.
        if (outcome == CallOutcome.Done || (outcome == CallOutcome.Unknown && asked.IsWrite))
        {
            history.Record(operation);
        }

        return outcome == CallOutcome.Done ? operation : null;
    }

    /// <summary>Null if connecting fails. In that case no request was sent.</summary>
    private async Task<BareHttpConnection?> TryConnectAsync(NodeUnderTest node, CancellationToken cancellation)
    {
        if (connections.TryGetValue(node, out var connection))
        {
            return connection;
        }

        try
        {
            return connections[node] = await BareHttpConnection.OpenAsync(node.UserPort, cancellation);
        }
        catch (Exception exception) when (IsLost(exception))
        {
            return null;
        }
    }

    private static bool IsLost(Exception exception) => exception is SocketException or IOException or OperationCanceledException;

    /// <summary>Throws on a response that this kind of client should never get.</summary>
    private static CallOutcome OutcomeOf(BareHttpConnection connection, int status)
    {
        if (status is 200 or 204)
        {
            return CallOutcome.Done;
        }

        using var document = JsonDocument.Parse(connection.Body);
        return document.RootElement.GetProperty("code").GetString() switch
        {
            "no_leader" or "busy" or "stopping" or "joining" or "disk_full" => CallOutcome.NotDone,
            _ when status >= 500 => CallOutcome.Unknown,
            _ => throw new InvalidOperationException($"a node answered {status} {Encoding.UTF8.GetString(connection.Body.Span)}"),
        };
    }

    private static Operation WithAnswer(Operation asked, BareHttpConnection connection, int status)
    {
        var found = status == 200;
        var answered =
            asked with { StoreRevision = connection.NumberIn("\r\nKeva-Revision:"u8) ?? throw MissingHeader(asked, "Keva-Revision") };
        return asked.Kind switch
        {
            OperationKind.Read when found => answered with
            {
                Value = long.Parse(connection.Body.Span, CultureInfo.InvariantCulture),
                ModRevision = connection.NumberIn("\r\nETag:"u8) ?? throw MissingHeader(asked, "ETag"),
            },
            OperationKind.Delete => answered with { Existed = found },
            _ => answered,
        };
    }

    private static InvalidOperationException MissingHeader(Operation asked, string header) => new($"no {header} in the answer to: {asked}");
}
