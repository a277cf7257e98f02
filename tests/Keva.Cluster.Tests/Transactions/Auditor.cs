using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Node.Backups.Files;

namespace Keva.Cluster.Tests.Transactions;

/// <summary>Checks that the accounts add up to 0 in every list, in every backup, and after every revision of a watch.</summary>
internal sealed class Auditor : IAsyncDisposable
{
    /// <summary>The accounts are directly below this prefix. Keys in deeper folders do not count.</summary>
    public const string Prefix = "account/";

    private static readonly TimeSpan ListInterval = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentDictionary<string, long> watched = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource stop = new();
    private readonly ClusterUnderTest cluster;
    private readonly Task[] running;
    private int lists;

    /// <param name="since">A revision before the first transfer.</param>
    public Auditor(ClusterUnderTest cluster, long since)
    {
        this.cluster = cluster;
        running = [Task.Run(() => WatchAsync(since)), Task.Run(ListAsync)];
    }

    public Task WaitForListAsync()
    {
        var before = Volatile.Read(ref lists);
        return WaitAsync(() => Volatile.Read(ref lists) > before, "a list succeeds");
    }

    public async Task CheckBackupAsync(NodeUnderTest node)
    {
        // A backup fails if one of its groups changes its leader at a bad moment.
        var path = Path.Combine(cluster.DirectoryPath, "accounts.backup");
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                // A backup yields to requests, so it is slow while the transfers saturate the machine.
                await using var backup = cluster.ClientSide.Start("backup", path, "--address", node.Url);
                return (await backup.WaitForEndAsync(SpaceSteps.MaxWait)).ExitCode == 0;
            },
            "a backup succeeds",
            SpaceSteps.MaxWait);
        await using var file = new FileStream(path, new FileStreamOptions { Options = FileOptions.DeleteOnClose });
        using var reader = new BackupReader(file, path);
        await reader.BeginAsync(CancellationToken.None);
        var saved = new Dictionary<string, long>(StringComparer.Ordinal);
        while (await reader.ReadAsync(CancellationToken.None) is { } records)
        {
            foreach (var record in records)
            {
                if (Encoding.UTF8.GetString(record.Key) is var key && key[..(key.LastIndexOf('/') + 1)] == Prefix)
                {
                    saved.Add(key, long.Parse(record.Value, CultureInfo.InvariantCulture));
                }
            }
        }

        Assert.NotEmpty(saved);
        Assert.Equal(0, saved.Values.Sum());
    }

    /// <summary>After the last transfer: waits until the watch has led to the stored balances.</summary>
    public async Task WaitForWatchAsync()
    {
        var stored = await Eventually.ResultOfAsync(TryListAsync, "a list succeeds");
        await WaitAsync(() => !stored.Except(watched).Any(), "the watch has all transfers");
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.Dispose();
    }

    private async Task WaitAsync(Func<bool> condition, string what)
    {
        await Eventually.BecomesTrueAsync(() => running.Any(task => task.IsCompleted) || condition(), what, SpaceSteps.MaxWait);
        await Task.WhenAll(running.Where(task => task.IsCompleted));
    }

    private async Task WatchAsync(long since)
    {
        await using var keva = TransferLoad.Connect(cluster.Nodes);
        var total = 0L;
        await foreach (var change in keva.WatchAsync(Prefix, since, stop.Token))
        {
            var balance = long.Parse(change.Text, CultureInfo.InvariantCulture);
            total += balance - watched.GetValueOrDefault(change.Key);
            Assert.True(total == 0 || !change.IsLastOfRevision, $"the watch shows half a transfer: {change}");
            watched[change.Key] = balance;
        }
    }

    private async Task ListAsync()
    {
        while (true)
        {
            await Task.Delay(ListInterval, stop.Token);
            if (await TryListAsync() is { } listed)
            {
                Assert.Equal(0, listed.Values.Sum());
                Interlocked.Increment(ref lists);
            }
        }
    }

    /// <summary>Reads all pages at one revision, through a random node. Returns null if a fault or a move prevents that.</summary>
    private async Task<Dictionary<string, long>?> TryListAsync()
    {
        var node = cluster.Nodes[Random.Shared.Next(cluster.Nodes.Length)];
        var listed = new Dictionary<string, long>(StringComparer.Ordinal);
        var position = "";
        while (await TryGetAsync(node, $"/v1/storage/keys?prefix={Prefix}&delimiter=/&values=true{position}") is { IsSuccess: true } answer)
        {
            var page = answer.Json;
            foreach (var key in page.GetProperty("keys").EnumerateArray())
            {
                listed.Add($"{key.GetProperty("key")}", long.Parse($"{key.GetProperty("val")}", CultureInfo.InvariantCulture));
            }

            if (!page.TryGetProperty("next", out var next))
            {
                return listed;
            }

            position = $"&after={Uri.EscapeDataString(next.GetString()!)}&revision={page.GetProperty("revision")}";
        }

        return null;
    }

    private async Task<Answer?> TryGetAsync(NodeUnderTest node, string path)
    {
        try
        {
            return await node.Client.SendAsync(HttpMethod.Get, path, cancellation: stop.Token);
        }
        catch (Exception exception) when (exception is HttpRequestException or IOException or TaskCanceledException)
        {
            return null;
        }
    }
}
