using Keva.Client;

namespace Keva.Cli.Connection;

/// <summary>Picks one of several addresses, and moves it to the front. If no node answers, the addresses keep their order.</summary>
internal static class NodeChoice
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>If a node has not answered after this time, the next node is asked beside it.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(400);

    /// <summary>For a command about one node. A quicker node never overtakes an earlier one.</summary>
    public static async Task<NodeAddress> FirstLiveAsync(NodeAddress given)
    {
        using var end = new CancellationTokenSource();
        Task<Probe>[] probes = [.. CandidatesOf(given).Select(node => ProbeAsync(node, "/health/live", end.Token))];
        foreach (var probe in probes)
        {
            if (await probe is { IsSuccess: true } live)
            {
                await end.CancelAsync();
                return live.Node;
            }
        }

        return given;
    }

    /// <summary>For a command about the cluster. If no node is ready, picks the first node that answers.</summary>
    public static async Task<NodeAddress> FirstReadyAsync(NodeAddress given)
    {
        using var end = new CancellationTokenSource();
        var unasked = new Queue<NodeAddress>(CandidatesOf(given));
        List<Task<Probe>> all = [], pending = [];
        while (unasked.Count + pending.Count > 0)
        {
            if (unasked.TryDequeue(out var next))
            {
                all.Add(ProbeAsync(next, "/health/ready", end.Token));
                pending.Add(all[^1]);
            }

            if (await Task.WhenAny([.. pending, Task.Delay(HeadStart, end.Token)]) is Task<Probe> ended
                && pending.Remove(ended) && await ended is { IsSuccess: true } ready)
            {
                await end.CancelAsync();
                return ready.Node;
            }
        }

        return Array.Find(await Task.WhenAll(all), probe => probe.HasAnswered)?.Node ?? given;
    }

    // A single address needs no probe.
    private static IEnumerable<NodeAddress> CandidatesOf(NodeAddress given)
    {
        Uri[] all = given.Others.Count == 0 ? [] : [given.Url, .. given.Others];
        return all.Select((url, at) => given with { Url = url, Others = [.. all[(at + 1)..], .. all[..at]] });
    }

    private static async Task<Probe> ProbeAsync(NodeAddress node, string path, CancellationToken end)
    {
        using var connection = new NodeConnection(node, Timeout);
        try
        {
            await connection.SendAsync(HttpMethod.Get, path, end);
            return new Probe(node, IsSuccess: true, HasAnswered: true);
        }
        catch (Exception exception) when (exception is KevaException or OperationCanceledException)
        {
            return new Probe(node, IsSuccess: false, HasAnswered: exception is KevaException { Status: > 0, IsTransient: true });
        }
    }

    private sealed record Probe(NodeAddress Node, bool IsSuccess, bool HasAnswered);
}
