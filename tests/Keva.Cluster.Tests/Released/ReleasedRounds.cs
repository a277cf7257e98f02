using System.Text.Json;
using Etcdserverpb;
using Keva.Client;
using Keva.Cluster.Tests.Etcd;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Transactions;

namespace Keva.Cluster.Tests.Released;

/// <summary>What a release had acknowledged when its nodes were killed in mid-transaction.</summary>
/// <param name="Counts">The number of each client's transactions.</param>
/// <param name="CountsBeforeBackup">The same before the backup began.</param>
/// <param name="Session">The session of the keys below <see cref="ReleasedRounds.SessionPrefix"/>.</param>
/// <param name="Compacted">The revision of etcd's <c>Compact</c>.</param>
internal sealed record AcknowledgedInRounds(long[] Counts, long[] CountsBeforeBackup, string Session, long Compacted);

/// <summary>
/// The working directories of three nodes that were killed during transactions over several Raft groups, and a backup from that load.
/// Each transaction increments all counters of one client. Releases from 1.0.0 on have this archive.
/// </summary>
internal static class ReleasedRounds
{
    public const string FileName = "rounds.tar.br";
    public const string SessionPrefix = "session/";

    /// <summary>Enough keys to reach several parts.</summary>
    public const int KeysPerPrefix = 10;

    private const string AcknowledgedName = "acknowledged.json";
    private const int Clients = 8;

    public static string[] CountersOf(int client) =>
        TransferLoad.AccountsBelow(FormattableString.Invariant($"count/{client}/"), KeysPerPrefix);

    public static KevaTransaction TransactionOf(int client) =>
        new() { Then = [.. CountersOf(client).Select(key => KevaCommand.Increment(key, 1))] };

    /// <summary>Unpacks each node's working directory into a subdirectory named after the node.</summary>
    public static async Task<AcknowledgedInRounds> UnpackAsync(string archive, string directory)
    {
        await DataArchive.UnpackAsync(archive, directory);
        return JsonSerializer.Deserialize<AcknowledgedInRounds>(await File.ReadAllTextAsync(Path.Combine(directory, AcknowledgedName)))!;
    }

    /// <summary>Creates the working directories and the backup with the program under test, and packs them.</summary>
    public static async Task CreateArchiveAsync(ITestOutputHelper output, string archive)
    {
        await using var cluster = new ClusterUnderTest(output);
        var node = cluster.Nodes[0];
        node.EtcdAddress = EtcdConnection.NewAddress();

        // One node has the rounds in its checkpoints. The other nodes must replay the rounds from their journals.
        Array.ForEach(cluster.Nodes, each => each.Start($"journal.checkpoint-interval={(each == node ? "100ms" : "1h")}"));
        await cluster.WaitUntilReadyAsync();
        await EtcdConnection.WaitUntilHealthyAsync(node.EtcdAddress);
        await node.DoAsync("spread", "--parts", "3", "--keep", "compacted", "--force", "--yes");

        var backup = Path.Combine(cluster.DirectoryPath, ReleasedData.BackupName);
        var list = Path.Combine(cluster.DirectoryPath, AcknowledgedName);
        await File.WriteAllTextAsync(list, JsonSerializer.Serialize(await WriteUntilKilledAsync(cluster, backup)));
        await DataArchive.PackAsync(archive, cluster.Nodes, [backup, list]);
    }

    private static async Task<AcknowledgedInRounds> WriteUntilKilledAsync(ClusterUnderTest cluster, string backup)
    {
        await using var keva = TransferLoad.Connect(cluster.Nodes);
        var http = cluster.Nodes[0].Client;

        // The session does not expire in the archive, because a new leader renews every session.
        var opened = await http.SendAsync(HttpMethod.Post, "/v1/sessions", """{"ttl":"5m"}"""u8.ToArray());
        var session = opened.Json.GetProperty("id").GetString()!;
        foreach (var key in TransferLoad.AccountsBelow(SessionPrefix, KeysPerPrefix))
        {
            Assert.True((await http.SendAsync(HttpMethod.Put, $"/v1/storage/key/{key}?session={session}", "x"u8.ToArray())).IsSuccess);
        }

        using var etcd = new EtcdConnection(cluster.Nodes[0].EtcdAddress);
        var compacted = await keva.SetAsync("compacted", "");
        await etcd.Keys.CompactAsync(new CompactionRequest { Revision = compacted });

        using var stop = new CancellationTokenSource();
        var counts = new long[Clients];
        var load = Task.WhenAll(Enumerable.Range(0, Clients).Select(CountAsync));
        var countsBeforeBackup = await WaitForProgressAsync();
        await cluster.Nodes[0].DoAsync("backup", backup);
        await WaitForProgressAsync();
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => load);
        return new AcknowledgedInRounds(counts, countsBeforeBackup, session, compacted);

        async Task CountAsync(int client)
        {
            while (true)
            {
                await keva.TransactAsync(TransactionOf(client), stop.Token);
                Interlocked.Increment(ref counts[client]);
            }
        }

        async Task<long[]> WaitForProgressAsync()
        {
            var wanted = counts.Max() + 5;
            await Eventually.BecomesTrueAsync(() => counts.Min() >= wanted, "all clients count");
            return [.. counts];
        }
    }
}
