using Keva.Cli.Connection;
using Keva.Client;
using Keva.Client.Operations;

namespace Keva.Cli.Commands.Verification;

/// <summary>Tells the <see cref="NodeBalancer"/> which nodes are members of the cluster, and which node is the leader.</summary>
internal sealed class MemberPoller(NodeConnection connection, NodeBalancer balancer, TimeProvider clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    // By default, a node answers every request within 5 s, possibly with an error. This timeout is a little longer.
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(7);

    private readonly KevaClient anyNode = new(connection.ForCluster(Timeout));

    // The addresses that the user has given, by node name. They may differ from the addresses that the nodes advertise.
    private readonly Dictionary<string, Uri> given = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Name, Uri Url), VerifiedNode> known = [];

    /// <summary>The name of the cluster; null if the user's access token lacks the right to read the name.</summary>
    public string? Cluster { get; private set; }

    /// <summary>The members that have not been ready since the run has known them.</summary>
    public IReadOnlyList<string> NotReady { get; private set; } = [];

    /// <summary>Finds the nodes for the first time.</summary>
    /// <exception cref="KevaException">No node answers.</exception>
    public async Task FindAsync(CancellationToken cancellation)
    {
        await connection.CheckAsync(cancellation);
        Uri[] urls = [connection.Node.Url, .. connection.Node.Others];
        try
        {
            foreach (var url in urls)
            {
                // The first node has usually just answered. A short stall must not make the run forget its address.
                if (await NameOfAsync(url, url == urls[0] ? RequestTimeout : Timeout, cancellation) is { } name)
                {
                    given.TryAdd(name, url);
                }
            }

            // Unlike a later poll, this one ends the command if it fails.
            await UpdateAsync(new KevaClient(connection.ForCluster(RequestTimeout)), cancellation);
        }
        catch (KevaException exception) when (exception.Code is "forbidden" or "unauthenticated")
        {
            // Listing the members requires the right 'observe'. Without that right, the run uses only the nodes that the user has given,
            // and does not know the leader.
            balancer.Update([.. urls.Select(url => NodeAt(url.Authority, url))], leader: null);
        }

        // If a node is already down before the run, that must not count as a failure during the run.
        await Task.WhenAll(known.Select(async node => node.Value.HasServed = await AnswersAsync(node.Key.Url, cancellation)));
    }

    /// <summary>Tracks changes of the members and of the leader until cancelled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval, clock);
        try
        {
            while (Cluster is not null && await timer.WaitForNextTickAsync(stop))
            {
                try
                {
                    await UpdateAsync(anyNode, stop);
                }
                catch (KevaException)
                {
                    // No node can list the members at the moment. Keep the known members.
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The run is over.
        }
    }

    private async Task<bool> AnswersAsync(Uri url, CancellationToken cancellation)
    {
        try
        {
            return await NameOfAsync(url, Timeout, cancellation) is not null;
        }
        catch (KevaException)
        {
            // An error response also shows that the node is running.
            return true;
        }
    }

    /// <summary>Asks a node for its name; null if it does not answer.</summary>
    private async Task<string?> NameOfAsync(Uri url, TimeSpan timeout, CancellationToken cancellation)
    {
        try
        {
            return (await connection.ForNode(url, timeout).Operations.GetClusterAsync(cancellation)).Node;
        }
        catch (KevaException exception) when (exception.Code == KevaException.NoAnswer)
        {
            return null;
        }
    }

    private async Task UpdateAsync(KevaClient asked, CancellationToken cancellation)
    {
        var cluster = await asked.Operations.GetClusterAsync(cancellation);
        Cluster = cluster.Name;

        // A node that is not ready may list too few members. A node that is still loading its data lists no members at all.
        var before = balancer.Nodes;
        VerifiedNode[] members = !cluster.IsReady && before.Count > 0
            ? [.. before]
            : [.. cluster.Members.Select(NodeOf).OfType<VerifiedNode>()];

        // A node that joins refuses requests until it has caught up. Like a load balancer, the run waits for that node. A member that is
        // silent at the start is tested like any other, so that the report shows its outage.
        var added = known.Where(node => members.Contains(node.Value) && !before.Contains(node.Value)).ToArray();
        var readiness = await Task.WhenAll(added.Select(node => IsReadyAsync(node.Key.Name, node.Key.Url, cancellation)));
        var waiting = added.Where((_, index) => !(readiness[index] ?? before.Count == 0)).Select(node => node.Value).ToArray();
        waiting = waiting.Length < members.Length ? waiting : [];
        NotReady = [.. waiting.Select(node => node.Name)];
        balancer.Update([.. members.Except(waiting)], cluster.Leader);
    }

    /// <summary>Whether the member itself says that it is ready; null if no node answers. Another node may have its address.</summary>
    private async Task<bool?> IsReadyAsync(string member, Uri url, CancellationToken cancellation)
    {
        try
        {
            var answer = await connection.ForNode(url, Timeout).Operations.GetClusterAsync(cancellation);
            return answer.IsReady && answer.Node == member;
        }
        catch (KevaException)
        {
            return null;
        }
    }

    private VerifiedNode? NodeOf(KevaMember member)
    {
        var url = given.GetValueOrDefault(member.Name) ?? connection.Node.ForMember(member.HttpAddress, member.Tls)?.Url;
        return url is null ? null : NodeAt(member.Name, url);
    }

    private VerifiedNode NodeAt(string name, Uri url)
    {
        if (!known.TryGetValue((name, url), out var node))
        {
            node = new VerifiedNode(name, url.ToString(), () => connection.ForNode(url, RequestTimeout), clock);
            known.Add((name, url), node);
        }

        return node;
    }
}
