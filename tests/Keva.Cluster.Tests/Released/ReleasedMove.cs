using System.Globalization;
using System.Text;
using System.Text.Json;
using Etcdserverpb;
using Keva.Cluster.Tests.Capacity;
using Keva.Cluster.Tests.Etcd;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>What a release had acknowledged when its nodes were killed in mid-move.</summary>
/// <param name="Keys">Every key that was ever written, as it was in the end. The keys of leases are not among them.</param>
/// <param name="KeysInBackup">The same at the time of the backup.</param>
/// <param name="Lease">The lease of <see cref="ReleasedMove.LeasedKey"/>.</param>
/// <param name="Obstacle">The lease of a key that has yet to move. The move cannot end before this lease is revoked.</param>
/// <param name="Compacted">The revision of etcd's <c>Compact</c>; 0 if the release ignored that call.</param>
internal sealed record AcknowledgedInMove(
    IReadOnlyList<ExpectedKey> Keys, IReadOnlyList<ExpectedKey> KeysInBackup, long Lease, long Obstacle, long Compacted = 0);

/// <summary>
/// The working directories of three nodes that were killed while keys moved, and a backup from earlier in that move. The cluster has spread
/// keys with rules, counters, etcd's leases, and a space that was restored from a backup. Releases from 3c5bb33 on have this archive.
/// </summary>
internal sealed class ReleasedMove
{
    public const string FileName = "move.tar.br";
    public const string LeasedKey = "leased/key";
    public const long LeaseSeconds = 50L * 365 * 24 * 3600;

    /// <summary>Counters in the main group, in a space, among the spread keys, and among the keys that move last.</summary>
    public static readonly string[] Counters = ["count", "restored/count", "order/count/", "bulk/z-count"];

    private const string AcknowledgedName = "acknowledged.json";
    private const int BulkKeys = 600;

    // Large values make many slices of few keys.
    private const int BulkValueBytes = 16_000;

    private readonly ClusterUnderTest cluster;
    private readonly Dictionary<string, ExpectedKey> keys = new(StringComparer.Ordinal);

    private ReleasedMove(ClusterUnderTest cluster) => this.cluster = cluster;

    private NodeUnderTest Node => cluster.Nodes[0];

    /// <summary>Unpacks each node's working directory into a subdirectory named after the node.</summary>
    public static async Task<AcknowledgedInMove> UnpackAsync(string archive, string directory)
    {
        await DataArchive.UnpackAsync(archive, directory);
        return JsonSerializer.Deserialize<AcknowledgedInMove>(await File.ReadAllTextAsync(Path.Combine(directory, AcknowledgedName)))!;
    }

    /// <summary>Creates the working directories and the backup with the program under test, and packs them.</summary>
    public static async Task CreateArchiveAsync(ITestOutputHelper output, string archive)
    {
        await using var started = await EtcdConnection.StartClusterAsync(output, size: 3, ["journal.checkpoint-interval=1h"]);
        var acknowledged = await new ReleasedMove(started).WriteUntilKilledAsync();
        var list = Path.Combine(started.DirectoryPath, AcknowledgedName);
        await File.WriteAllTextAsync(list, JsonSerializer.Serialize(acknowledged));
        await DataArchive.PackAsync(archive, started.Nodes, [Path.Combine(started.DirectoryPath, ReleasedData.BackupName), list]);
    }

    /// <summary>Adds one to a counter, and returns the counter as the answer shows it.</summary>
    public static async Task<ExpectedKey> IncrementAsync(NodeUnderTest node, string key)
    {
        var body = Encoding.UTF8.GetBytes($$"""{"then":[{"cmd":"incr","key":"{{key}}"}]}""");
        var answer = await node.Client.SendAsync(
            HttpMethod.Post, "/v1/storage/txn", body, header: ("Idempotency-Key", Guid.NewGuid().ToString()));
        Assert.True(answer.IsSuccess, answer.ToString());
        var sum = answer.Json.GetProperty("results")[0].GetProperty("val").GetString()!;
        return new ExpectedKey(key, Encoding.ASCII.GetBytes(sum), answer.Revision);
    }

    public static Task WaitForObstacleAsync(NodeUnderTest node) =>
        Eventually.BecomesTrueAsync(async () => (await MoveAsync(node)).TryGetProperty("obstacle", out _), "the move has stalled");

    private async Task<AcknowledgedInMove> WriteUntilKilledAsync()
    {
        await RestoreSpaceAsync();
        await WriteKeysAsync();
        await IncrementAllAsync();

        // A key with a lease stops a move. The first obstacle leaves time for a backup, and the second keeps the move from ending.
        using var etcd = new EtcdConnection(Node.EtcdAddress);
        var lease = await PutWithLeaseAsync(etcd, LeasedKey);
        var firstObstacle = await PutWithLeaseAsync(etcd, BulkKey(BulkKeys / 4) + "-leased");
        var lastObstacle = await PutWithLeaseAsync(etcd, BulkKey(BulkKeys) + "-leased");

        await Node.DoAsync("spread", "user/", "--keep", "user/admin/", "--parts", "3", "--force", "--yes");
        await Node.DoAsync("spread", "order/", "--together", "/", "--force", "--yes");
        var begun = await Node.Client.SendAsync(HttpMethod.Put, "/v1/spread", """{"prefix":"bulk/","force":true}"""u8.ToArray());
        Assert.True(begun.IsSuccess, begun.ToString());
        await WaitForObstacleAsync(Node);
        await IncrementAllAsync();
        await Node.DoAsync("backup", Path.Combine(cluster.DirectoryPath, ReleasedData.BackupName));
        ExpectedKey[] keysInBackup = [.. keys.Values];

        // A backup makes only its own node write checkpoints. All later writes are in the journals only.
        await IncrementAllAsync();
        await SetAsync("user/000", "after the backup");
        await DeleteAsync(BulkKey(1));
        var compacted = await PutIfRangeIsEmptyAsync(etcd, "compared");
        await etcd.Keys.CompactAsync(new CompactionRequest { Revision = compacted });
        var moved = await KeysMovedAsync();
        await etcd.Leases.LeaseRevokeAsync(new LeaseRevokeRequest { ID = firstObstacle });
        await Eventually.BecomesTrueAsync(async () => await KeysMovedAsync() > moved, "the move goes on");
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        return new AcknowledgedInMove([.. keys.Values], keysInBackup, lease, lastObstacle, compacted);
    }

    /// <summary>A comparison over a range has its own kind of command. Returns the revision of the write.</summary>
    private async Task<long> PutIfRangeIsEmptyAsync(EtcdConnection etcd, string key)
    {
        var name = EtcdConnection.Bytes(key);
        var answer = await etcd.Keys.TxnAsync(new TxnRequest
        {
            Compare = { new Compare { Key = name, RangeEnd = EtcdConnection.Bytes(key + "~"), Version = 0 } },
            Success = { new RequestOp { RequestPut = new PutRequest { Key = name, Value = name } } },
        });
        Assert.True(answer.Succeeded);
        keys[key] = new ExpectedKey(key, name.ToByteArray(), answer.Header.Revision);
        return answer.Header.Revision;
    }

    private static async Task<long> PutWithLeaseAsync(EtcdConnection etcd, string key)
    {
        var lease = await etcd.GrantAsync(LeaseSeconds);
        await etcd.PutAsync(key, "leased", lease);
        return lease;
    }

    private static string BulkKey(int number) => string.Create(CultureInfo.InvariantCulture, $"bulk/{number:d3}");

    /// <summary>A restore leaves a seed in group 0.</summary>
    private async Task RestoreSpaceAsync()
    {
        var backup = Path.Combine(cluster.DirectoryPath, "space.backup");
        await SetAsync("restored/key", "restored");
        await Node.DoAsync("backup", backup);
        Assert.True((await Node.DeletePrefixAsync("restored/")).IsSuccess);
        await Node.WaitUntilMembersServeAsync();
        await Node.DoAsync("space", "create", "restored/", "--force");
        await Node.DoAsync("restore", backup, "--space", "restored/");
        await Node.WaitForWholeSpacesAsync();
    }

    private async Task WriteKeysAsync()
    {
        for (var number = 0; number < BulkKeys; number++)
        {
            await SetAsync(BulkKey(number), BulkKey(number).PadRight(BulkValueBytes, 'v'));
        }

        foreach (var number in Enumerable.Range(0, 100).Select(number => number.ToString("d3", CultureInfo.InvariantCulture)))
        {
            await SetAsync($"user/{number}", number);
            await SetAsync($"order/{number[..2]}/{number}", number);
        }

        await SetAsync("user/admin/root", "kept");
        await DeleteAsync("user/007");
    }

    private async Task IncrementAllAsync()
    {
        foreach (var counter in Counters)
        {
            keys[counter] = await IncrementAsync(Node, counter);
        }
    }

    private async Task SetAsync(string key, string value)
    {
        var answer = await Node.Client.SetAsync(key, value);
        Assert.True(answer.IsSuccess, answer.ToString());
        keys[key] = new ExpectedKey(key, Encoding.UTF8.GetBytes(value), answer.Revision);
    }

    private async Task DeleteAsync(string key)
    {
        var answer = await Node.Client.DeleteAsync(key);
        Assert.True(answer.IsSuccess, answer.ToString());
        keys[key] = new ExpectedKey(key, Value: null, answer.Revision);
    }

    private async Task<long> KeysMovedAsync() => (await MoveAsync(Node)).GetProperty("keys_moved").GetInt64();

    private static async Task<JsonElement> MoveAsync(NodeUnderTest node) =>
        (await node.Client.SendAsync(HttpMethod.Get, "/v1/spread")).Json.GetProperty("move");
}
