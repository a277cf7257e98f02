using System.Diagnostics;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Client.Requests;
using Keva.Client.Watching;

namespace Keva.Cli.Commands.Cluster;

/// <summary>
/// Shows the events of one node. If that node stops, switches to another member and resumes after the last event that was shown.
/// </summary>
/// <param name="first">The node that the user has named. If it does not answer at the beginning, the command fails.</param>
/// <param name="printer">Prints the events.</param>
/// <param name="since">Begin with the events after this moment, by this program's clock; null to show only new events.</param>
internal sealed class ClusterTail(NodeConnection first, ClusterTailPrinter printer, long? since)
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly List<NodeAddress> known = [first.Node];
    private string followed = "";

    /// <summary>
    /// The id of the last event that was shown. An id is based on the time of the event, by the clock of the node that sent it. Another
    /// node's clock may differ, so the id is converted when the command switches to another node.
    /// </summary>
    private long? lastSeen = since;
    private ClockOffset clock;

    public async Task RunAsync(CancellationToken cancellation)
    {
        await FollowAsync(first.Node, cancellation);
        var current = first.Node;
        var isSilent = false;
        while (true)
        {
            // Try the other members first, because the node that has just stopped is probably still down.
            var began = Stopwatch.GetTimestamp();
            var next = await FollowAnyAsync(known.Where(address => address != current).Append(current), cancellation);
            if (next is null && !isSilent)
            {
                Terminal.Error($"no member answers at {string.Join(", ", known.Select(address => address.Url))}; still trying");
            }

            current = next ?? current;
            isSilent = next is null;
            if (Stopwatch.GetElapsedTime(began) < RetryInterval)
            {
                // No member answers, or the member that answers is about to stop.
                await Task.Delay(RetryInterval, cancellation);
            }
        }
    }

    private async Task<NodeAddress?> FollowAnyAsync(IEnumerable<NodeAddress> addresses, CancellationToken cancellation)
    {
        foreach (var address in addresses.ToArray())
        {
            try
            {
                await FollowAsync(address, cancellation);
                return address;
            }
            catch (KevaException)
            {
                // Try the next member.
            }
        }

        return null;
    }

    /// <summary>Shows the events of a node until its connection ends.</summary>
    /// <exception cref="KevaException">The node does not answer at all.</exception>
    private async Task FollowAsync(NodeAddress address, CancellationToken cancellation)
    {
        using var connection = new NodeConnection(address, ConnectTimeout);
        var view = await new ClusterClient(connection).GetAsync(cancellation);
        address.CheckCluster(view.ClusterId);
        var itsClock = await ClockOffset.MeasureAsync(connection, cancellation);
        var from = view.Node != followed && lastSeen is > 0 and var moment ? itsClock.TimeOf(moment, clock) : lastSeen;
        var query = from is { } id ? FormattableString.Invariant($"?since={id}") : "";
        await using var events = new NodeEventStream<ClusterEventModel>(connection.Requester, ApiJson.Default.ClusterEventModel);
        await events.OpenAsync(new NodeRequest("cluster.watch", HttpMethod.Get, "/v1/cluster/events" + query), cancellation);

        // If this node stops before it sends an event, the next node must resume from the position at which this node's event stream began.
        // So record that position now.
        lastSeen = from ?? ClockOffset.Now + itsClock.Min;
        clock = itsClock;
        UpdateKnownNodes(address, view);
        printer.PrintFollowing(view, address, followed);
        followed = view.Node ?? address.Url.ToString();
        while (await events.MoveNextAsync())
        {
            lastSeen = events.Current.Data.Id ?? lastSeen;
            printer.Print(events.Current, followed);
        }
    }

    private void UpdateKnownNodes(NodeAddress answered, ClusterModel view)
    {
        known.RemoveAll(address => address.ClusterId is { } id && id != view.ClusterId);
        foreach (var member in view.Members.Where(member => member.Name != view.Node))
        {
            if (answered.ForMember(member.HttpAddress, member.Tls, view.ClusterId) is { } address
                && known.All(other => other.Url != address.Url))
            {
                known.Add(address);
            }
        }
    }
}
