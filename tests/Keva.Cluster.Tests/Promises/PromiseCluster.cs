using System.Globalization;
using System.Text.Json;
using Keva.Client;
using Keva.Cluster.Tests.Etcd;
using Keva.Cluster.Tests.Harness;
using Keva.Node.Configuration;
using Keva.Node.Gateway;
using Keva.Tests.Node.Telemetry;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Keva.Cluster.Tests.Promises;

/// <summary>A cluster with one <see cref="Layout"/>, which all promises share: three processes, and a node inside the tests.</summary>
internal sealed class PromiseCluster(ITestOutputHelper output, Layout layout) : IAsyncDisposable
{
    public const string WidePrefix = "app/";
    public const int MaxBytes = 4 << 20;

    /// <summary>Below each root, the keys with this prefix may be evicted.</summary>
    public const string Evictable = "evictable/";

    /// <summary>Below each root, the keys with this prefix have a quota.</summary>
    public const string Limited = "limited/";

    private const int QuotaBytes = 256 << 10;

    // Four spaces on four nodes: each node has replicas of three.
    private static readonly string[] Roots = ["app/1/", "app/2/", "app/3/", "app/4/"];

    // On a busy machine, the embedded node can stall for seconds while its code is compiled.
    private static readonly string[] Settings =
    [
        "store.max-bytes=4MiB", $"store.evict-prefixes={string.Join(',', Roots.Select(root => root + Evictable))}",
        $"store.quotas={string.Join(',', Roots.Select(root => $"{root}{Limited}={QuotaBytes}B"))}",
        "raft.election-timeout=10s", "http.request-timeout=18s", "http.leader-wait=15s",
    ];

    private readonly List<Ballast> ballasts = [];
    private ClusterUnderTest? cluster;
    private IHost? application;

    public ITestOutputHelper Output => output;

    /// <summary>The node that all fronts ask, except the embedded one.</summary>
    public NodeUnderTest Entry => cluster!.Nodes[0];

    public NodeUnderTest EmbeddedNode => cluster!.Nodes[^1];

    public IKeyValueStore EmbeddedStore => application!.Services.GetRequiredService<IKeyValueStore>();

    public ISessionService EmbeddedSessions => application!.Services.GetRequiredService<ISessionService>();

    public string DirectoryPath => cluster!.DirectoryPath;

    public async Task StartAsync()
    {
        cluster = await EtcdConnection.StartClusterAsync(output, size: 3, Settings);
        await EmbedAsync(cluster.Add("embedded", Entry));
        await Eventually.BecomesTrueAsync(async () => (await Entry.Client.ClusterAsync()).Members.Count == 4, "all nodes are members");
        await Entry.WaitUntilMembersServeAsync();
        if (layout is Layout.Space or Layout.Remote)
        {
            foreach (var root in Roots)
            {
                await Entry.DoAsync("space", "create", root, "--force");
            }
        }
        else if (layout == Layout.Spread)
        {
            await Entry.DoAsync("spread", Roots[0], "--parts", "3", "--force", "--yes");
        }
    }

    /// <summary>The prefix that has the site's layout for this node.</summary>
    public async Task<string> RootForAsync(NodeUnderTest node)
    {
        if (layout is not (Layout.Space or Layout.Remote))
        {
            return Roots[0];
        }

        var isLocal = layout == Layout.Space;
        var found = (await Entry.SpacesAsync()).First(space => ReportedAdvice.TextsOf(space, "members").Contains(node.Name) == isLocal);
        return found.GetProperty("prefix").GetString()!;
    }

    /// <summary>
    /// On <see cref="Layout.Moving"/>, spreads the trials' keys. A key with an etcd lease then stalls the move, more than a slice behind
    /// them.
    /// </summary>
    public async Task MoveAsync()
    {
        const int Transactions = 12;
        if (layout != Layout.Moving)
        {
            return;
        }

        for (var number = 0; number < Transactions; number++)
        {
            var sets = Enumerable.Range(0, 100).Select(key => new { cmd = "set", key = $"{Roots[0]}~{number:00}-{key}", val = "" });
            await SendAsync(HttpMethod.Post, "/v1/storage/txn", new { then = sets });
        }

        using var etcd = new EtcdConnection(Entry.EtcdAddress);
        await etcd.PutAsync($"{Roots[0]}~~", lease: await etcd.GrantAsync());
        await SendAsync(HttpMethod.Put, "/v1/spread", new { prefix = Roots[0], parts = 3, force = true });
        await Eventually.BecomesTrueAsync(
            async () => (await Entry.Client.SendAsync(HttpMethod.Get, "/v1/spread")).Text.Contains("~~", StringComparison.Ordinal),
            "the move has reached the leased key");
    }

    /// <exception cref="DifferenceException">The layout allows no versions.</exception>
    public async Task KeepVersionsAsync(string folder)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(new { prefix = await RootForAsync(Entry) + folder, max_bytes = 256 << 10 });
        var answer = await Entry.Client.SendAsync(HttpMethod.Put, "/v1/versions", body);
        if (!answer.IsSuccess)
        {
            throw new DifferenceException(answer.Code!, answer.Text);
        }
    }

    /// <summary>Writes a measured amount. With spread keys, a writer that waits for a refusal would go too far.</summary>
    public async Task FillQuotasAsync()
    {
        const int ChargePerKey = 64;
        const int Slack = 8 << 10;
        await using var keva = new KevaClient(new KevaClientOptions { Addresses = Entry.Url, Timeout = Eventually.Deadline });
        foreach (var root in await UsedRootsAsync())
        {
            var keys = await keva.ListAsync(root + Limited).ToListAsync();
            var ballast = AddBallast($"{root}{Limited}ballast/");
            await ballast.AddAsync(QuotaBytes - Slack - keys.Sum(key => ChargePerKey + key.Key.Length + key.Value.Length));
            await ballast.AddLeasedAsync(32 << 10);
        }

        await WaitForAllGroupsAsync(Limited, hasRoom: false);
    }

    public async Task FillStoreAsync()
    {
        var ballast = AddBallast("ballast/");
        await ballast.AddUntilRefusedAsync();
        await ballast.AddLeasedAsync(128 << 10);
        await WaitForAllGroupsAsync("", hasRoom: false);
    }

    public async Task RemoveBallastAsync()
    {
        foreach (var ballast in ballasts)
        {
            await ballast.RemoveAsync();
        }

        ballasts.Clear();
        await WaitForAllGroupsAsync("", hasRoom: true);
    }

    /// <summary>Makes all nodes ask for tokens.</summary>
    public async Task RequireTokensAsync()
    {
        var admin = await Entry.DoAsync(
            "token", "create", "root", "--allow", "admin", "--bootstrap", "--working-directory", Entry.DataDirectory);
        Entry.Client.Token = admin.Trim();
    }

    public async Task<string> CreateTokenAsync(string right)
    {
        var created = await SendAsync(HttpMethod.Post, "/v1/tokens", new { name = $"t{Guid.NewGuid():n}", allow = new[] { right } });
        return created.Json.GetProperty("token").GetString()!;
    }

    /// <summary>Adds up a metric over all nodes.</summary>
    public async Task<double> SumAsync(string metric, params (string Name, string Value)[] labels)
    {
        var scrapes = await Task.WhenAll(cluster!.Nodes.Select(node => node.Client.SendAsync(HttpMethod.Get, "/metrics")));
        return scrapes.Sum(scrape => PrometheusParser.Parse(scrape.Text).GetValueOrDefault(metric)?.Value(labels) ?? 0);
    }

    public async ValueTask DisposeAsync()
    {
        if (application is not null)
        {
            await application.StopAsync();
            application.Dispose();
        }

        if (cluster is not null)
        {
            await cluster.DisposeAsync();
        }
    }

    private async Task<string[]> UsedRootsAsync() =>
        [.. new[] { await RootForAsync(Entry), await RootForAsync(EmbeddedNode) }.Distinct(StringComparer.Ordinal)];

    private Ballast AddBallast(string prefix)
    {
        ballasts.Add(new Ballast(Entry.Client, prefix));
        return ballasts[^1];
    }

    /// <summary>A leader learns from reports how full the other nodes are. So many keys meet each part.</summary>
    private async Task WaitForAllGroupsAsync(string folder, bool hasRoom)
    {
        foreach (var root in await UsedRootsAsync())
        {
            var probes = Enumerable.Range(0, 24).Select(number => $"{root}{folder}probe-{number}");
            await Task.WhenAll(probes.Select(key => Eventually.BecomesTrueAsync(
                async () =>
                {
                    var answer = await Entry.Client.SetAsync(key, "");
                    await Entry.Client.DeleteAsync(key);
                    return hasRoom ? answer.IsSuccess : answer is { IsSuccess: false, Code: "store_full" };
                },
                hasRoom ? $"there is room for {key}" : $"there is no room for {key}")));
        }
    }

    private async Task<Answer> SendAsync(HttpMethod method, string path, object body)
    {
        var answer = await Entry.Client.SendAsync(method, path, JsonSerializer.SerializeToUtf8Bytes(body));
        Assert.True(answer.IsSuccess, answer.ToString());
        return answer;
    }

    private async Task EmbedAsync(NodeUnderTest node)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddKeva(new StartOptions
        {
            NodeIdentity = node.Name,
            WorkingDirectory = node.DataDirectory,
            KevaAddress = node.PeerAddress,
            UserAddress = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{node.UserPort}"),
            Join = node.Seeds,
            Set = [.. Settings, "journal.wal-bytes=4MiB", "journal.reserve-bytes=1MiB"],
        });
        application = builder.Build();
        await application.StartAsync();
        await Eventually.BecomesTrueAsync(node.Client.IsReadyAsync, "the embedded node is ready");
    }
}
