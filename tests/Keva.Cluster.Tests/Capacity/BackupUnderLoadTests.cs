using System.Collections.Concurrent;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Node.Backups.Files;
using Keva.Tests;

namespace Keva.Cluster.Tests.Capacity;

/// <summary>Backups of nodes with heaps of 384 MiB, while clients replace more bytes than the history of a part holds.</summary>
public sealed class BackupUnderLoadTests(ITestOutputHelper output)
{
    private const int Writers = 4;

    private static readonly string[] Keys = [.. Enumerable.Range(0, 36).Select(number => $"key-{number}")];

    private readonly ConcurrentQueue<(string Key, long Revision)> acknowledged = new();

    [Fact]
    public Task A_busy_node_sends_whole_backups_of_one_revision() => BackUpUnderLoadAsync(size: 1, backups: 2);

    [Fact]
    [Trait(Tier.Name, Tier.Release)]
    public Task A_backup_from_a_busy_node_includes_the_parts_on_other_nodes() => BackUpUnderLoadAsync(size: 4, backups: 4);

    private async Task BackUpUnderLoadAsync(int size, int backups)
    {
        await using var cluster = new ClusterUnderTest(output, size);
        var smallHeap = new Dictionary<string, string>(StringComparer.Ordinal) { ["DOTNET_GCHeapHardLimit"] = "18000000" };
        Array.ForEach(cluster.Nodes, node => node.Environment = smallHeap);
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await cluster.Nodes[0].SpreadAsync(parts: 9);
        await cluster.Nodes[0].WaitForEndOfMoveAsync();
        await cluster.Nodes[0].WaitForWholeSpacesAsync();

        using var stop = new CancellationTokenSource();
        var writers = Task.WhenAll(
            Keys.Chunk(Keys.Length / Writers).Select((keys, index) => WriteAsync(cluster.Nodes[index % size], keys, stop.Token)));
        try
        {
            await Eventually.BecomesTrueAsync(() => acknowledged.Count >= 2 * Keys.Length, "the writers replace values");
            for (var round = 0; round < backups; round++)
            {
                await CheckBackupAsync(cluster.Nodes[round % size], round % 2 == 0 ? "?skip-unavailable=true" : "");
            }
        }
        finally
        {
            await stop.CancelAsync();
            await writers;
        }
    }

    private async Task CheckBackupAsync(NodeUnderTest node, string query)
    {
        var before = acknowledged.Max(write => write.Revision);
        using var http = new HttpClient { Timeout = TimeSpan.FromMinutes(3) };
        using var answer = await http.GetAsync(new Uri($"{node.Url}/v1/backup{query}"), HttpCompletionOption.ResponseHeadersRead);
        Assert.True(answer.IsSuccessStatusCode, answer.IsSuccessStatusCode ? "" : await answer.Content.ReadAsStringAsync());

        using var reader = new BackupReader(await answer.Content.ReadAsStreamAsync(), "the backup");
        var revision = (await reader.BeginAsync(default)).Revision;
        var saved = new Dictionary<string, long>(StringComparer.Ordinal);
        while (await reader.ReadAsync(default) is { } records)
        {
            foreach (var record in records)
            {
                saved[Encoding.UTF8.GetString(record.Key)] = record.ModRevision;
            }
        }

        Assert.InRange(revision, before, long.MaxValue);
        Assert.All(
            acknowledged.Where(write => write.Revision <= revision),
            write => Assert.InRange(saved.GetValueOrDefault(write.Key), write.Revision, revision));
    }

    private async Task WriteAsync(NodeUnderTest node, string[] keys, CancellationToken stop)
    {
        var value = new byte[900_000];
        for (var turn = 0; !stop.IsCancellationRequested; turn++)
        {
            var key = keys[turn % keys.Length];
            if (await node.Client.SetAsync(key, value) is { IsSuccess: true } written)
            {
                acknowledged.Enqueue((key, written.Revision));
            }
        }
    }
}
