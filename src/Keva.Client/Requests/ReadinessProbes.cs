using System.Diagnostics;

namespace Keva.Client.Requests;

/// <summary>
/// Tells a node that cannot serve from one that is only busy, by asking <c>/health/ready</c>. The client leaves a node only if another node
/// does clearly better. So if all nodes are slow alike, no request is repeated early. All requests and watches share the probes.
/// </summary>
/// <param name="members">Finds more nodes; null if only the given ones may be used.</param>
internal sealed class ReadinessProbes(NodeRing nodes, NodeConnections connections, TimeProvider clock, MemberDiscovery? members)
{
    /// <summary>How long a request or a watch may be silent before its node is probed, and the pause between two such probes.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public static readonly NodeRequest Request = new("ready", HttpMethod.Get, "/health/ready");

    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RoundTimeout = TimeSpan.FromMilliseconds(1500);

    // A little below the interval, so that a request that keeps waiting gets a new result each time.
    private static readonly TimeSpan ResultLifetime = TimeSpan.FromMilliseconds(900);

    private readonly Lock gate = new();
    private readonly Dictionary<Uri, (long Began, Lazy<Task<bool>> HasLeft)> rounds = [];

    /// <summary>If this node cannot serve and another node can, moves the client there and returns true.</summary>
    public Task<bool> TryLeaveAsync(Uri node)
    {
        (long Began, Lazy<Task<bool>> HasLeft) round;
        lock (gate)
        {
            if (!rounds.TryGetValue(node, out round)
                || (round.HasLeft is { IsValueCreated: true, Value.IsCompleted: true }
                    && clock.GetElapsedTime(round.Began) >= ResultLifetime))
            {
                rounds[node] = round = (clock.GetTimestamp(), new Lazy<Task<bool>>(() => RunRoundAsync(node)));
            }
        }

        return round.HasLeft.Value;
    }

    private async Task<bool> RunRoundAsync(Uri node)
    {
        // The probes are no part of the call that has started them.
        Activity.Current = null;
        if (nodes.Count == 1)
        {
            return false;
        }

        using var end = new CancellationTokenSource(RoundTimeout, clock);
        var better = await FindBetterAsync(node, end.Token).ConfigureAwait(false);
        if (better is not null)
        {
            nodes.FailOver(node, better);
        }

        await end.CancelAsync().ConfigureAwait(false);
        return better is not null;
    }

    private async Task<Uri?> FindBetterAsync(Uri node, CancellationToken end)
    {
        var own = ProbeAsync(node, end);
        if (await IsReadyWithinAsync(own, HeadStart, end).ConfigureAwait(false))
        {
            return null;
        }

        var began = clock.GetTimestamp();
        var others = nodes.All.Where(other => other != node).Select(other => ProbeAsync(other, end));
        await foreach (var probe in Task.WhenEach(others).ConfigureAwait(false))
        {
            if (await probe.ConfigureAwait(false) is { } ready)
            {
                // The slower the best other node, the more time this node gets.
                var stays = await IsReadyWithinAsync(own, clock.GetElapsedTime(began), end).ConfigureAwait(false);
                return stays || end.IsCancellationRequested ? null : ready;
            }
        }

        return null;
    }

    private async Task<bool> IsReadyWithinAsync(Task<Uri?> probe, TimeSpan time, CancellationToken end) =>
        await Task.WhenAny(probe, Task.Delay(time, clock, end)).ConfigureAwait(false) == probe
        && await probe.ConfigureAwait(false) is not null;

    /// <summary>Returns the node if it is ready.</summary>
    private async Task<Uri?> ProbeAsync(Uri node, CancellationToken end)
    {
        try
        {
            using var response = await connections.SendAsync(node, Request, RoundTimeout, end).ConfigureAwait(false);

            // All given addresses may be in the minority. Such a node still knows the other members.
            members?.OnAnswer(node, wasFirst: true);
            return response.IsSuccessStatusCode ? node : null;
        }
        catch (Exception exception)
            when (exception is HttpRequestException or IOException or OperationCanceledException
                or KevaException or ObjectDisposedException)
        {
            return null;
        }
    }
}
