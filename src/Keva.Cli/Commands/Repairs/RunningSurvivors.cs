using System.Diagnostics;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Node.Recovery.Repairs;

namespace Keva.Cli.Commands.Repairs;

/// <summary>Finds the running nodes: those that the user has named, and all present and former members that they know.</summary>
/// <param name="given">The addresses that the user has named.</param>
internal sealed class RunningSurvivors(NodeAddress given)
{
    private static readonly TimeSpan ContactTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<string, NodeAddress> addresses = new(StringComparer.Ordinal);

    /// <summary>The address at which a node has answered.</summary>
    public NodeAddress AddressOf(SurvivingNode node) => addresses[node.Id];

    /// <param name="stopped">The stopped nodes, which know further members.</param>
    /// <param name="cancellation">Ends the search.</param>
    /// <exception cref="KevaException">A node answers with an error. A plan without that node could lose its data.</exception>
    public async Task<List<SurvivingNode>> FindAsync(IEnumerable<SurvivingNode> stopped, CancellationToken cancellation)
    {
        var found = new List<SurvivingNode>();
        var asked = new HashSet<Uri>();
        NodeAddress[] named = [.. given.Others.Prepend(given.Url).Select(url => given with { Url = url, Others = [] })];
        var next = named.Concat(stopped.SelectMany(MembersOf)).Where(node => asked.Add(node.Url)).ToArray();
        while (next.Length > 0)
        {
            foreach (var (address, node) in next.Zip(await Task.WhenAll(next.Select(address => AskAsync(address, cancellation)))))
            {
                // A node of another cluster may have the address of a lost member by now.
                var known = stopped.Concat(found).SelectMany(other => other.KnownIds);
                var belongs = named.Contains(address) || node?.KnownIds.Intersect(known, StringComparer.Ordinal).Any() == true;
                if (node is not null && belongs && found.TrueForAll(other => other.Id != node.Id))
                {
                    found.Add(node);
                    addresses[node.Id] = address;
                }
            }

            next = [.. found.SelectMany(MembersOf).Where(node => asked.Add(node.Url))];
        }

        await AddFormerMembersAsync(found, asked, cancellation);
        return found;
    }

    /// <summary>
    /// A survivor that has just been started is no member of the recovered cluster yet. A plan without it would replace groups whose
    /// replicas it has.
    /// </summary>
    private async Task AddFormerMembersAsync(List<SurvivingNode> found, HashSet<Uri> asked, CancellationToken cancellation)
    {
        var former = found.SelectMany(node => node.Replicas.FormerMembers ?? [])
            .Select(member => (member.Id, Address: AddressOf(member.HttpAddress, member.Tls)))
            .Where(member => member.Address is not null && asked.Add(member.Address.Url))
            .ToArray();
        var answers = await Task.WhenAll(former.Select(member => AskAsync(member.Address!, cancellation)));
        foreach (var (member, node) in former.Zip(answers))
        {
            // Another node may have the address of a lost one by now.
            if (node?.Id == member.Id && found.TrueForAll(other => other.Id != node.Id))
            {
                found.Add(node);
                addresses[node.Id] = member.Address!;
            }
        }
    }

    private static async Task<SurvivingNode?> AskAsync(NodeAddress address, CancellationToken cancellation)
    {
        try
        {
            using var contact = new NodeConnection(address, ContactTimeout);
            await contact.SendAsync(HttpMethod.Get, "/health/live", cancellation);
        }
        catch (KevaException exception) when (exception.Code == KevaException.NoAnswer && !IsRefusedByTls(exception))
        {
            return null;
        }

        try
        {
            return new SurvivingNode(await ReadWhenLoadedAsync(address, cancellation), null);
        }
        catch (KevaException exception) when (exception.Reason == ErrorReasons.NoData)
        {
            // This is an empty replacement of a lost node.
            return null;
        }
    }

    // A node with much data needs minutes to load it, but holds each request for only a few seconds.
    private static async Task<ReplicasModel> ReadWhenLoadedAsync(NodeAddress address, CancellationToken cancellation)
    {
        using var connection = new NodeConnection(address, ReadTimeout);
        var waited = Stopwatch.StartNew();
        for (var isReported = false; ; await Task.Delay(RetryInterval, cancellation))
        {
            try
            {
                return await connection.GetAsync("/v1/replicas", ApiJson.Default.ReplicasModel, cancellation);
            }
            catch (KevaException exception)
                when (exception is { Code: "not_ready", Reason: not ErrorReasons.NoData } && waited.Elapsed < ReadTimeout)
            {
                if (!isReported && waited.Elapsed >= ContactTimeout)
                {
                    isReported = true;
                    Terminal.Error($"waiting for the node at {address.Url}: {RequestFailure.ReasonOf(exception)}");
                }
            }
        }
    }

    private static bool IsRefusedByTls(KevaException exception) =>
        exception.InnerException is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError };

    private IEnumerable<NodeAddress> MembersOf(SurvivingNode node) =>
        node.Replicas.Members.Select(member => AddressOf(member.HttpAddress, member.Tls)).OfType<NodeAddress>();

    /// <summary>A member that the command must not ask would look lost, and the repair would discard its replicas.</summary>
    private NodeAddress? AddressOf(string httpAddress, string? tls) => given.Url.Scheme == Uri.UriSchemeHttps && tls == "off"
        ? throw new IOException(given.ProblemWithMember(httpAddress, tls))
        : given.ForMember(httpAddress, tls);
}
