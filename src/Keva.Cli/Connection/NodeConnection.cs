using System.Text.Json.Serialization.Metadata;
using Keva.Cli.Security;
using Keva.Client;
using Keva.Client.Json;
using Keva.Client.Requests;

namespace Keva.Cli.Connection;

/// <summary>
/// Sends requests to one node, using the connection code of Keva's client library. Each request is sent once, so that the user learns at
/// once what is wrong. Long-running commands use <see cref="ForCluster"/> instead, which retries on other nodes.
/// </summary>
internal sealed class NodeConnection : IDisposable
{
    private const string HealthPath = "/health/live";

    private readonly NodeConnections connections;
    private readonly KnownNodes cluster;
    private readonly TimeSpan timeLimit;

    /// <param name="node">The address of the node.</param>
    /// <param name="timeout">How long the node may take for an answer; the default is 30 s.</param>
    /// <param name="followsMajority">Whether requests move to another of the given addresses if this node cannot serve them.</param>
    /// <param name="handler">The simulator's network; null for the real one.</param>
    /// <param name="runtime">The simulator's clock; null for the real one.</param>
    public NodeConnection(
        NodeAddress node,
        TimeSpan? timeout = null,
        bool followsMajority = false,
        HttpMessageHandler? handler = null,
        ClientRuntime? runtime = null)
    {
        Node = node;
        timeLimit = timeout ?? TimeSpan.FromSeconds(30);
        var settings = new ClientSettings([node.Url, .. node.Others], node.Token, node.Trusted?.Certificates, timeLimit, handler)
        {
            AuthoritySource = TrustedAuthorities.DescribeSource(node.Trusted),
            Proxy = EnvironmentProxy.Instance,
            AcceptsAnyCertificate = node.AcceptsAnyCertificate,
        };
        connections = new NodeConnections(settings, logger: null, runtime);
        cluster = new KnownNodes(settings.Nodes, connections, discovers: true, resolves: true, node.ClusterId);
        var asked = new KnownNodes(
            followsMajority ? settings.Nodes : [node.Url], connections, resolves: followsMajority, clusterId: node.ClusterId);
        Requester = new Requester(asked, connections, timeLimit) { AsksOnce = true, MovesOnlyToReadyNodes = followsMajority };
        Keys = new KevaClient(Requester);
    }

    public NodeAddress Node { get; }

    /// <summary>Sends requests to this node.</summary>
    public Requester Requester { get; }

    /// <summary>The given addresses, and those of the members that <see cref="CheckAsync"/> has found.</summary>
    public IEnumerable<Uri> Urls => cluster.Ring.All.Select(node => node.Url).Distinct();

    /// <summary>The cluster at the given addresses; null until <see cref="CheckAsync"/> has found it.</summary>
    public string? ClusterId => cluster.Ring.Cluster.Id;

    /// <summary>Reads keys from this node.</summary>
    public KevaClient Keys { get; }

    /// <summary>Sends a write of keys. If the write can move to another node, it gets an idempotency key.</summary>
    public async Task<NodeAnswer> WriteAsync(NodeRequest request, CancellationToken cancellation)
    {
        var canMove = Requester.Nodes.Ring.All.Count > 1;
        try
        {
            return await Requester.AskAsync(request with { NeedsIdempotencyKey = canMove }, cancellation);
        }
        catch (KevaException refusal) when (canMove && refusal is { Code: "store_full" or "busy", Quota: null })
        {
            // Nothing was written, and perhaps only the idempotency record lacks room. That record counts towards no quota.
            return await Requester.AskAsync(request, cancellation);
        }
    }

    /// <summary>
    /// Returns a requester that fails over to other members of the cluster if a node fails. It uses the connections of this object.
    /// </summary>
    /// <param name="timeout">How long a request may take.</param>
    /// <param name="asksOnce">Whether a request fails as soon as each node has failed once.</param>
    public Requester ForCluster(TimeSpan timeout, bool asksOnce = false) =>
        new(cluster, connections, timeout) { AsksOnce = asksOnce };

    /// <summary>
    /// Returns a client that asks only the node at this address, and sends each request once. It uses the connections of this object.
    /// </summary>
    /// <param name="url">The address of the node.</param>
    /// <param name="timeout">How long a request may take.</param>
    public KevaClient ForNode(Uri url, TimeSpan timeout) => new(RequesterFor(url, timeout));

    /// <summary>Like <see cref="ForNode"/>. At an address that the user has not given, only the same cluster gets requests.</summary>
    public Requester RequesterFor(Uri url, TimeSpan timeout) =>
        ForCluster(timeout, asksOnce: true).ForNodes([url], cluster.Ring.Given.Contains(url) ? null : cluster.Ring.Cluster.Id);

    /// <summary>
    /// Prepares a long-running command that must continue if the chosen node fails. If none of the given nodes answers now, this method
    /// fails at once, because the addresses may be wrong. If a node answers, this method asks it for the other members of the cluster.
    /// </summary>
    /// <exception cref="KevaException">None of the given nodes answers.</exception>
    public async Task CheckAsync(CancellationToken cancellation)
    {
        // Try all given nodes, because the chosen node may have stopped in the meantime.
        await ForCluster(timeLimit, asksOnce: true).AskAsync(RequestOf(HttpMethod.Get, HealthPath), cancellation);
        await cluster.Members!.DiscoverAsync(cluster.Ring.Current);
    }

    /// <summary>Like <see cref="CheckAsync"/>, for a command that may outlive all present nodes. Call this at most once.</summary>
    /// <exception cref="KevaException">None of the given nodes answers.</exception>
    public async Task FollowMembersAsync(CancellationToken cancellation)
    {
        await CheckAsync(cancellation);
        cluster.FollowMembers();
    }

    public Task<T> GetAsync<T>(string path, JsonTypeInfo<T> answer, CancellationToken cancellation) =>
        AskAsync(HttpMethod.Get, path, answer, cancellation);

    public Task<T> PostAsync<T>(string path, byte[] body, JsonTypeInfo<T> answer, CancellationToken cancellation) =>
        AskAsync(HttpMethod.Post, path, answer, cancellation, body);

    /// <summary>Sends a request, and reads the JSON of the answer.</summary>
    public async Task<T> AskAsync<T>(
        HttpMethod method, string path, JsonTypeInfo<T> answer, CancellationToken cancellation, byte[]? body = null) =>
        KevaJson.Read((await SendAsync(method, path, cancellation, body)).Body.Span, answer);

    public Task<NodeAnswer> SendAsync(HttpMethod method, string path, CancellationToken cancellation, byte[]? body = null) =>
        Requester.AskAsync(RequestOf(method, path, body), cancellation).AsTask();

    /// <summary>Sends a request whose answer is streamed. The caller must read the answer and dispose of it.</summary>
    public Task<HttpResponseMessage> OpenAsync(HttpMethod method, string path, CancellationToken cancellation, byte[]? body = null) =>
        Requester.OpenAsync(RequestOf(method, path, body), cancellation).AsTask();

    public void Dispose() => connections.Dispose();

    private static NodeRequest RequestOf(HttpMethod method, string path, byte[]? body = null) =>
        new(path, method, path) { Body = body, IsJson = true };
}
