using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Repairs;

namespace Keva.Cluster.Tests.Promises;

/// <summary>The promises that need the whole cluster. They run one after the other, in this order.</summary>
internal static class NodePromises
{
    public static readonly Promise[] All =
    [
        new("revision order", RevisionOrderAsync),
        new("metrics", MetricsAsync),
        new("export", ExportAsync),
        new("backup", BackupAsync),
        new("full store", FullStoreAsync),
        new("eviction", EvictionAsync),
        new("rights", RightsAsync) { PrepareAsync = site => site.RequireTokensAsync() },
    ];

    private static async Task RevisionOrderAsync(PromiseCase trial)
    {
        var earlier = (await trial.Witness.SetAsync(trial.FarKey, "")).Revision;
        await trial.Front.SetAsync(trial.Key, "");
        var later = (await trial.Witness.SetAsync(trial.FarKey, "")).Revision;

        var revision = (await trial.Witness.GetAsync(trial.Key)).TaggedRevision;
        if (revision <= earlier || revision >= later)
        {
            throw new DifferenceException(DifferenceException.PerGroup);
        }
    }

    private static async Task MetricsAsync(PromiseCase trial)
    {
        const int MinReplicas = 3;
        var value = new string('v', 20_000);
        var (keys, bytes) = (await trial.Site.SumAsync("keva_store_keys"), await trial.Site.SumAsync("keva_store_bytes"));

        await trial.Front.SetAsync(trial.Key, value);

        await Eventually.BecomesTrueAsync(
            async () => await trial.Site.SumAsync("keva_store_keys") > keys
                && await trial.Site.SumAsync("keva_store_bytes") > bytes + ((MinReplicas - 0.5) * value.Length),
            "the replicas count the key");
    }

    private static async Task ExportAsync(PromiseCase trial)
    {
        await Task.WhenAll(trial.Keys.Select(key => trial.Witness.SetAsync(key, "exported")));
        var exported = await trial.Front.ExportAsync(trial.Prefix);
        await Task.WhenAll(trial.Keys.Select(trial.Witness.DeleteAsync));

        await trial.Front.ImportAsync(exported);

        Assert.Equal(trial.Keys, await trial.Front.ListAsync(trial.Prefix));
        Assert.Equal("exported", await trial.Front.GetAsync(trial.Keys[^1]));
    }

    private static async Task BackupAsync(PromiseCase trial)
    {
        string[] keys = [.. trial.Keys, trial.FarKey];
        var written = await Task.WhenAll(keys.Select(key => trial.Witness.SetAsync(key, key)));
        var file = Path.Combine(trial.Site.DirectoryPath, trial.Name);

        await trial.Front.BackUpAsync(file);

        await using var restored = new ClusterUnderTest(trial.Site.Output, size: 1);
        var node = restored.Nodes[0];
        var result = await KevaProcess.RunAsync("restore", file, "--working-directory", node.DataDirectory, "--node-identity", node.Name);
        Assert.True(result.ExitCode == 0, result.Errors);
        node.Start();
        await node.WaitUntilReadyAsync();
        foreach (var (key, write) in keys.Zip(written))
        {
            await node.ReadWhenServedAsync(key);
            var read = await node.Client.GetAsync(key);
            Assert.Equal((key, write.Revision), (read.Text, read.TaggedRevision));
        }
    }

    private static async Task FullStoreAsync(PromiseCase trial)
    {
        const string Failures = "keva_server_proposals_failed_total";
        var (front, site, large) = (trial.Front, trial.Site, new string('v', PromiseCluster.MaxBytes / 8));

        // A replica that lags may report the ballast of the previous trial only now.
        Exception? first = null;
        await Eventually.BecomesTrueAsync(
            async () => (first = await Record.ExceptionAsync(() => front.SetAsync(trial.Key, "kept")))
                is not DifferenceException { Result: "store_full" },
            "the store has room");
        if (first is not null)
        {
            throw first;
        }

        var ballast = new List<string>();
        var failures = await site.SumAsync(Failures, ("reason", "store_full"));

        Exception? refusal = null;
        while (refusal is null && ballast.Count < 100)
        {
            ballast.Add($"{trial.Prefix}{ballast.Count}");
            refusal = await Record.ExceptionAsync(() => front.SetWhenDecidedAsync(ballast[^1], large));
        }

        Assert.Equal("store_full", Assert.IsType<DifferenceException>(refusal).Result);
        Assert.True(await site.SumAsync(Failures, ("reason", "store_full")) > failures, "the metrics count the refusal");
        Assert.Null(await front.GetAsync(ballast[^1]));
        Assert.Equal("kept", await front.GetAsync(trial.Key));
        foreach (var key in ballast)
        {
            await front.DeleteAsync(key);
        }

        // A leader learns from reports what the other groups of a node have freed.
        await Eventually.BecomesTrueAsync(
            async () => await Record.ExceptionAsync(() => front.SetAsync(trial.Key, large)) is null, "the deletions have made room");
        await front.DeleteAsync(trial.Key);

        // Each group has its own leader, and the next trial may write to any of them.
        foreach (var key in trial.Keys.Append(trial.FarKey))
        {
            await Eventually.BecomesTrueAsync(async () => (await trial.Witness.SetAsync(key, "")).IsSuccess, $"there is room for {key}");
        }
    }

    private static async Task EvictionAsync(PromiseCase trial)
    {
        const int ValueBytes = PromiseCluster.MaxBytes / 128;
        var (front, prefix) = (trial.Front, trial.Root + PromiseCluster.Evictable + trial.Name);
        await front.SetAsync(trial.Key, "kept");
        var evicted = await trial.Site.SumAsync("keva_store_evicted_keys_total");

        // The first front finds the cache empty.
        var count = 0;
        while (count < 32 || await trial.Site.SumAsync("keva_store_evicted_keys_total") == evicted)
        {
            Assert.InRange(count, 0, 3 * PromiseCluster.MaxBytes / ValueBytes);
            await front.SetWhenDecidedAsync($"{prefix}{++count}", new string('v', ValueBytes));
        }

        Assert.NotNull(await front.GetAsync($"{prefix}{count}"));
        Assert.Equal("kept", await front.GetAsync(trial.Key));
    }

    private static async Task RightsAsync(PromiseCase trial)
    {
        var (own, foreign) = (trial.Keys[0], trial.Keys[1]);
        await trial.Witness.SetAsync(foreign, "secret");
        await using var front = trial.Front.With(await trial.Site.CreateTokenAsync($"write:{own}*"));

        await front.SetAsync(own, "mine");

        Assert.Equal("mine", await front.GetAsync(own));
        Assert.Equal("forbidden", (await Assert.ThrowsAsync<DifferenceException>(() => front.GetAsync(foreign))).Result);
        Assert.Equal("forbidden", (await Assert.ThrowsAsync<DifferenceException>(() => front.DeleteAsync(foreign))).Result);
    }
}
