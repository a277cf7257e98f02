using System.Net.Http.Json;
using System.Text.Json;
using Keva.Benchmarks.Hosts;
using Keva.LoadGenerator.Jobs;

namespace Keva.Benchmarks.Servers;

/// <summary>
/// A cluster of etcd with default settings, except for a larger quota. etcd needs it because it keeps every value that
/// was ever written. Only the questions about readiness and the leader use etcd's JSON gateway; all load uses gRPC.
/// </summary>
internal sealed class EtcdCluster(string parentDirectory, HostNetwork? hosts = null)
    : ServerCluster(SystemName, SystemName, size: 3, parentDirectory, hosts)
{
    public const string SystemName = "etcd";

    // The largest quota that etcd's documentation recommends.
    private const long QuotaBytes = 8L << 30;

    /// <summary>The path of the program, if it is on the PATH.</summary>
    public static string? Program { get; } = ProgramOutput.OnPath(SystemName);

    public override DialectName Dialect => DialectName.Etcd;

    public override void Start(ServerNode node)
    {
        var program = Program ?? throw new BenchmarkException("there is no etcd on the PATH");
        var members = string.Join(',', Nodes.Select(member => $"{member.Name}=http://{member.PeerAddress}"));
        var peerUrl = $"http://{node.PeerAddress}";
        node.Start(program, [
            "--name", node.Name,
            "--data-dir", node.DataDirectory,
            "--listen-client-urls", node.Url,
            "--advertise-client-urls", node.Url,
            "--listen-peer-urls", peerUrl,
            "--initial-advertise-peer-urls", peerUrl,
            "--initial-cluster", members,
            "--initial-cluster-state", "new",
            FormattableString.Invariant($"--quota-backend-bytes={QuotaBytes}"),
        ]);
    }

    protected override async Task<bool> IsReadyAsync(ServerNode node, CancellationToken cancellation)
    {
        using var read = await Client.PostAsJsonAsync($"{node.Url}/v3/kv/range", new { key = "bm9uZQ==" }, cancellation);
        return read.IsSuccessStatusCode;
    }

    protected override async Task<ServerNode?> FindLeaderAsync(CancellationToken cancellation)
    {
        var leaders = new HashSet<string?>(StringComparer.Ordinal);
        var members = new Dictionary<string, ServerNode>(StringComparer.Ordinal);
        foreach (var node in Nodes.Where(node => node.IsRunning))
        {
            using var answer = await Client.PostAsJsonAsync($"{node.Url}/v3/maintenance/status", new { }, cancellation);
            answer.EnsureSuccessStatusCode();
            using var status = JsonDocument.Parse(await answer.Content.ReadAsStringAsync(cancellation));
            members[status.RootElement.GetProperty("header").GetProperty("member_id").GetString()!] = node;

            // The field is missing while there is no leader.
            leaders.Add(status.RootElement.TryGetProperty("leader", out var leader) ? leader.GetString() : null);
        }

        return leaders.Count == 1 && leaders.Single() is { } id ? members.GetValueOrDefault(id) : null;
    }
}
