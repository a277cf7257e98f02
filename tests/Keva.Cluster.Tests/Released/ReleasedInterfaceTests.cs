using Keva.Cluster.Tests.Backups;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Released.Lists;
using Keva.Tests;

namespace Keva.Cluster.Tests.Released;

/// <summary>Programs and scripts written for the latest release keep working, or the changelog has an upgrade step.</summary>
public sealed class ReleasedInterfaceTests(ITestOutputHelper output)
{
    private const string Values = "setting-values.txt";

    private static readonly string[] Settings =
    [
        "gossip.encrypt-key=AAECAwQFBgcICQoLDA0ODw==",
        "gossip.gossip-interval=20ms", // determines how long a query waits for answers
        "journal.checkpoint-interval=100ms",
        "raft.election-timeout=5s", // the commands need a leader, and starting many of them at once can stall a node
        "warnings.low-disk-bytes=1024GiB", // so that there is a warning
        "warnings.slow-sync=1ms",
    ];

    [Fact]
    [Trait(Builds.Name, Builds.Both)]
    public Task Requests_commands_and_metrics_stay_compatible_with_the_releases() => AssertNodeIsAsItWasAsync(space: null);

    [Fact]
    public Task Requests_commands_and_metrics_stay_compatible_for_keys_in_a_space() => AssertNodeIsAsItWasAsync("app/");

    [Fact]
    public Task Requests_commands_and_metrics_stay_compatible_for_spread_keys() =>
        AssertNodeIsAsItWasAsync(space: null, isSpread: true);

    [FactOnLinux]
    public async Task The_commands_of_operators_keep_their_JSON_fields()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4, RequestTimeouts.Patient);
        var outputs = await new OperatorOutputList(cluster).CurrentAsync();
        Releases.AssertKept("operator-outputs.txt", outputs.Lines, outputs.MayHold);
    }

    [Fact]
    public async Task Saved_changes_and_queues_keep_their_JSON_fields_and_metrics()
    {
        using var backups = new TemporaryDirectory();
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, ChangeSteps.SettingsFor(backups.Path));
        var outputs = await new OperatorOutputList(cluster).OfChangesAsync(backups.Path);
        await cluster.Nodes[0].DoAsync("queue", "add", "mail", "job");
        var metrics = await MetricList.CollectAsync([cluster.Nodes[0].Client], ["keva_backup_changes_", "keva_queue_ready_jobs has"]);

        Releases.AssertKept("change-outputs.txt", outputs.Lines, outputs.MayHold);
        Releases.AssertKept("backup-and-queue-metrics.txt", metrics.Where(line => line.Split('_') is ["keva", "backup" or "queue", ..]));
    }

    [Fact]
    public async Task Versions_quotas_and_usage_keep_their_JSON_fields_and_metrics()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, ["store.quotas=settings/=1MiB"]);
        var outputs = await new OperatorOutputList(cluster).OfSharingAsync();
        var metrics = await MetricList.CollectAsync([cluster.Nodes[0].Client], ["keva_quota_used_bytes has", "keva_token_watches has"]);

        Releases.AssertKept("sharing-outputs.txt", outputs.Lines, outputs.MayHold);
        Releases.AssertKept("sharing-metrics.txt", metrics.Where(line => line.Split('_') is ["keva", "quota" or "token", ..]));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public void Every_released_command_keeps_its_arguments_and_options() =>
        Releases.AssertKept("commands.txt", CommandList.Of(ProgramInternals.CreateRootCommand()));

    [Fact]
    public async Task Every_released_setting_keeps_its_default_and_its_names_in_files_and_the_environment() =>
        Releases.AssertKept("settings.txt", await SettingList.CurrentAsync());

    [Fact]
    public async Task Every_setting_still_accepts_the_values_that_the_latest_release_accepted()
    {
        if (Releases.Written is not null)
        {
            Releases.Write(Values, await SettingList.ValuesAsync());
        }

        // If one run got several values for a setting, the program would check only the last.
        var changelog = Changelog.Current;
        var released = Releases.LinesOf(Values)
            .Where(line => !changelog.Declares(line))
            .GroupBy(line => line.Split('=')[0], StringComparer.Ordinal)
            .ToArray();
        Assert.NotEmpty(released);
        var rounds = Enumerable.Range(0, released.Max(setting => setting.Count()))
            .Select(round => released.Select(setting => setting.ElementAtOrDefault(round)).OfType<string>());
        var problems = (await Task.WhenAll(rounds.Select(SettingList.ProblemsWithAsync))).SelectMany(problems => problems).ToArray();
        Assert.True(
            problems.Length == 0,
            $"A release took these values ({Values}), and what was written for it relies on that:\n{string.Join('\n', problems)}");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public void Every_public_type_keeps_its_base_types_and_adds_no_member_to_implement() =>
        Releases.AssertKept("types.txt", TypeList.Current(), mayHold: TypeList.IsOfInternalNodeType);

    private async Task AssertNodeIsAsItWasAsync(string? space, bool isSpread = false)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 2, Settings);
        var node = cluster.Nodes[0].Client;
        if (space is not null)
        {
            await cluster.CreateSpacesAsync(space);
        }
        else if (isSpread)
        {
            await cluster.Nodes[0].SpreadAsync(parts: 2);
            await cluster.Nodes[0].WaitForEndOfMoveAsync();
        }

        Assert.True((await node.SetAsync($"{space}key", "value")).IsSuccess);
        Assert.True((await node.GetAsync($"{space}key")).IsSuccess);

        var requests = await HttpList.CurrentAsync(node);
        var metrics = await MetricList.CurrentAsync([.. cluster.Nodes.Select(one => one.Client)]);
        if (space is not null)
        {
            var spaces = await SpaceList.CurrentAsync(cluster, space);
            Releases.AssertKept("spaces.txt", spaces.Lines, spaces.MayHold);
        }
        else if (isSpread)
        {
            var spread = await SpreadList.CurrentAsync(cluster.Nodes[0]);
            Releases.AssertKept("spread.txt", spread.Lines, spread.MayHold);
        }

        var outputs = await OutputList.CurrentAsync(cluster, space ?? "");

        // The other lists of a new release come from the cluster with only the main group.
        if ((space is not null || isSpread) && Releases.Written is not null)
        {
            return;
        }

        Assert.Multiple(
            () => Releases.AssertKept("http.txt", requests),
            () => Releases.AssertKept("metrics.txt", metrics),
            () => Releases.AssertKept("outputs.txt", outputs.Lines, outputs.MayHold));
    }
}
