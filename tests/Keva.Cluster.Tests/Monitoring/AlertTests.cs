using System.Globalization;
using System.Text.Json;
using Keva.Cluster.Tests.Capacity;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using Keva.Tests.Node.Telemetry;

namespace Keva.Cluster.Tests.Monitoring;

/// <summary>Gives Prometheus the manual's alerts, and what real nodes report while faults hit only their parts.</summary>
public sealed class AlertTests(ITestOutputHelper output)
{
    // The alerts wait for minutes. So Prometheus gets a time lapse, in which each minute adds this many times what the faults added.
    private const int TimeLapse = 1000;
    private const string InPart = "space=~'part:.*'";

    private static readonly (string Name, string Labels)[] Alerts =
    [
        ("KevaWritesFail", "reason='store_full'"), ("KevaSlowReads", ""), ("KevaPeerLags", InPart), ("KevaApplyBehind", InPart),
        ("KevaLeaderChangesOften", InPart), ("KevaCheckpointBehind", InPart),
    ];

    [FactIfProgram("promtool")]
    public async Task Faults_in_the_groups_of_spread_keys_raise_the_matching_alerts()
    {
        string[] settings = [.. ElectionTimeouts.Quick, "store.max-bytes=1MiB", "http.request-timeout=18s", "http.leader-wait=15s"];
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: settings);
        await cluster.Nodes[0].DoAsync("spread", "bulk/", "--parts", "3", "--yes");
        await Eventually.BecomesTrueAsync(
            async () => (await cluster.Nodes[0].SpacesAsync()).Select(LeaderOf).OfType<string>().Distinct().Count() == 3,
            "each node leads a part");
        var hung = cluster.AllBut(await cluster.LeaderAsync())[0];
        var nodes = cluster.AllBut(hung);
        var before = await ScrapeAsync(nodes);

        hung.Pause();
        await Task.WhenAll(Enumerable.Range(0, 30).Select(number => nodes[0].Client.GetAsync(BulkLoad.KeyOf(number))));
        await FullStoreSteps.UntilRefusedAsync(nodes, "bulk/", valueBytes: 500);
        var after = await Eventually.ResultOfAsync(
            async () => await ScrapeAsync(nodes) is var series && series.Any(IsLaggingPeer) ? series : null, "a leader reports the lag");

        // No fault from outside keeps a replica from applying entries. So this one series gets a value by hand.
        after[after.Keys.First(name => name.StartsWith("keva_space_apply_lag_entries", StringComparison.Ordinal))] += 100;
        var file = Path.Combine(cluster.DirectoryPath, "alerts-test.yml");
        await File.WriteAllTextAsync(file, JsonSerializer.Serialize(TestOf(before, after)));
        var result = await KevaProcess.RunAsync(["test", "rules", file], program: "promtool");

        Assert.True(result.ExitCode == 0, result.Output + result.Errors);
    }

    [FactIfProgram("promtool")]
    public async Task Grafana_counts_each_key_once_before_and_after_the_keys_are_spread()
    {
        const int Keys = 100;
        var expr = await KeysPanelAsync(job: "", kubernetesNamespace: "", service: "");
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4);
        var node = cluster.Nodes[0];
        await BulkLoad.RunAsync([node.UserPort], connections: 4, Keys - 1, "x"u8.ToArray());
        Assert.True((await node.Client.SetAsync("main", "x")).IsSuccess);
        await Eventually.BecomesTrueAsync(async () => await node.MetricAsync("keva_store_keys") >= Keys, "the node counts the keys");
        var plain = await ScrapeAsync(cluster.Nodes);
        await node.DoAsync("spread", "bulk/", "--parts", "4", "--yes");

        var tests = new[] { plain, await ScrapeAsync(cluster.Nodes) }.Select(scrape => new
        {
            interval = "1m",
            input_series = scrape.Select(one => new { series = one.Key, values = one.Value.ToString("0", CultureInfo.InvariantCulture) }),
            promql_expr_test = new[] { new { expr, eval_time = "0m", exp_samples = new[] { new { labels = "{}", value = Keys } } } },
        });
        var file = Path.Combine(cluster.DirectoryPath, "dashboard-test.yml");
        await File.WriteAllTextAsync(file, JsonSerializer.Serialize(new { tests }));
        var result = await KevaProcess.RunAsync(["test", "rules", file], program: "promtool");

        Assert.True(result.ExitCode == 0, result.Output + result.Errors);
    }

    [FactIfProgram("promtool")]
    public async Task The_backup_alert_is_critical_only_if_no_node_has_a_recent_backup()
    {
        using var directory = new TemporaryDirectory();
        var file = directory.Sub("backup-test.yml");
        await File.WriteAllTextAsync(file, $$"""
            rule_files: ['{{Repository.PathOf("docs", "prometheus", "alerts.yml")}}']
            tests:
              - interval: 1m
                input_series:
                  - { series: 'keva_backup_interval_seconds{instance="a"}', values: 600+0x40 }
                  - { series: 'keva_warning_active{instance="a",code="backup_failing"}', values: 1+0x40 }
                  - { series: 'keva_backup_age_seconds{instance="a"}', values: 9000+60x40 }
                  - { series: 'keva_backup_age_seconds{instance="b"}', values: 0+60x40 }
                promql_expr_test:
                  - expr: group by (alertname) (ALERTS{alertname=~"KevaBackup.*",alertstate="firing"})
                    eval_time: 20m
                    exp_samples: [{ labels: '{alertname="KevaBackupFailing"}', value: 1 }]
                  - expr: group by (alertname) (ALERTS{severity="critical",alertstate="firing",alertname!="KevaNoTargets"})
                    eval_time: 40m
                    exp_samples: [{ labels: '{alertname="KevaBackupOld"}', value: 1 }]
              - name: one node's changes are enough
                interval: 1m
                input_series:
                  - { series: 'keva_warning_active{instance="a",code="changes_stopped"}', values: 1+0x40 }
                  - { series: 'keva_backup_changes_age_seconds{instance="b"}', values: 0+0x20 60+60x20 }
                promql_expr_test:
                  - expr: ALERTS{alertname="KevaChangesStopped"}
                    eval_time: 20m
                    exp_samples: []
                  - expr: group by (alertname) (ALERTS{severity="critical",alertstate="firing",alertname!="KevaNoTargets"})
                    eval_time: 25m
                    exp_samples: [{ labels: '{alertname="KevaChangesStopped"}', value: 1 }]
              - name: a copy has stopped if all nodes with backups say so
                interval: 1m
                input_series:
                  - { series: 'keva_backup_interval_seconds{instance="a"}', values: 600+0x40 }
                  - { series: 'keva_backup_interval_seconds{instance="b"}', values: 600+0x40 }
                  - { series: 'keva_warning_active{instance="a",code="copy_stopped"}', values: 1+0x40 }
                  - { series: 'keva_warning_active{instance="b",code="copy_stopped"}', values: 0+0x20 1+0x20 }
                  - { series: 'keva_warning_active{instance="c",code="copy_stopped"}', values: 0+0x40 }
                promql_expr_test:
                  - expr: ALERTS{alertname="KevaCopyStopped"}
                    eval_time: 20m
                    exp_samples: []
                  - expr: group by (alertname) (ALERTS{alertname="KevaCopyStopped",alertstate="firing"})
                    eval_time: 23m
                    exp_samples: [{ labels: '{alertname="KevaCopyStopped"}', value: 1 }]
              - name: no node has ever completed a backup
                interval: 1m
                input_series: [{ series: 'keva_backup_interval_seconds{instance="a"}', values: 600+0x40 }]
                promql_expr_test:
                  - expr: group by (alertname) (ALERTS{alertname=~"KevaBackup.*",alertstate="firing"})
                    eval_time: 20m
                    exp_samples: [{ labels: '{alertname="KevaBackupOld"}', value: 1 }]
            """);
        var result = await KevaProcess.RunAsync(["test", "rules", file], program: "promtool");

        Assert.True(result.ExitCode == 0, result.Output + result.Errors);
    }

    [FactIfProgram("promtool")]
    public async Task Each_node_reports_a_spread_queue_without_workers_and_each_alert_fires_once()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var node = cluster.Nodes[0];
        await node.DoAsync("spread", "--parts", "3", "--force", "--yes");
        string[] keys = ["mail/jobs/1", "mail/delayed/0000000000001-0-2", "mail/delayed/9000000000000-0-3", "mail/dead/4", "busy/jobs/1"];
        foreach (var key in keys.Concat(["busy/jobs/2", "busy/claims/1"]))
        {
            Assert.True((await node.Client.SetAsync("queue/" + key, "")).IsSuccess);
        }

        var scraped = await Eventually.ResultOfAsync(
            async () => (await ScrapeAsync(cluster.Nodes)).Where(one => one.Key.Contains("_jobs{", StringComparison.Ordinal)).ToArray()
                is var series && series.Sum(one => one.Value) == 6 * cluster.Nodes.Length ? series : null,
            "each node counts each job once");
        Assert.Equal(2, scraped.Single(one => one.Key == "keva_queue_ready_jobs{queue='mail',instance='host2'}").Value);

        // The time lapse turns the one ready job of the busy queue into a backlog.
        var input_series = scraped.Select(
            one => new { series = one.Key, values = FormattableString.Invariant($"{one.Value * TimeLapse}+0x70") });
        var exp_samples = new[] { ("KevaDeadLetters", "mail"), ("KevaJobsNotTaken", "mail"), ("KevaJobsPileUp", "busy") }
            .Select(alert => new { labels = $"{{alertname='{alert.Item1}',queue='{alert.Item2}'}}", value = 1 });
        var firing = new { expr = "count by (alertname, queue) (ALERTS{alertstate='firing',queue!=''})", eval_time = "70m", exp_samples };
        var file = Path.Combine(cluster.DirectoryPath, "queue-test.yml");
        await File.WriteAllTextAsync(file, JsonSerializer.Serialize(new
        {
            rule_files = new[] { Repository.PathOf("docs", "prometheus", "alerts.yml") },
            tests = new[] { new { interval = "1m", input_series, promql_expr_test = new[] { firing } } },
        }));
        var result = await KevaProcess.RunAsync(["test", "rules", file], program: "promtool");

        Assert.True(result.ExitCode == 0, result.Output + result.Errors);
    }

    [FactIfProgram("promtool")]
    public async Task A_healthy_cluster_hides_no_fault_of_another_cluster_and_adds_no_keys_to_it()
    {
        const string Ours = "job='keva',namespace='shop',service='keva-nodes',instance='keva-0'";
        string[] others = [Ours.Replace("shop", "blog", StringComparison.Ordinal), Ours.Replace("keva-", "b-", StringComparison.Ordinal)];
        foreach (var other in others)
        {
            await AssertRulesAsync($$"""
                  - interval: 1m
                    input_series:
                      - { series: "keva_server_has_leader{{{Ours}}}", values: 0+0x30 }
                      - { series: "keva_server_has_leader{{{other}}}", values: 1+0x30 }
                      - { series: "keva_backup_interval_seconds{{{Ours}}}", values: 600+0x30 }
                      - { series: "keva_backup_interval_seconds{{{other}}}", values: 600+0x30 }
                      - { series: "keva_backup_age_seconds{{{other}}}", values: 0+0x30 }
                      - { series: "keva_store_main_keys{{{Ours}}}", values: 5+0x30 }
                      - { series: "keva_store_main_keys{{{other}}}", values: 70+0x30 }
                      - { series: "up{{{Ours}}}", values: 1+0x30 }
                    promql_expr_test:
                      - expr: group by (alertname, namespace, service) (ALERTS{alertstate="firing"})
                        eval_time: 30m
                        exp_samples:
                          - { labels: '{alertname="KevaNoLeader",namespace="shop",service="keva-nodes"}', value: 1 }
                          - { labels: '{alertname="KevaBackupOld",namespace="shop",service="keva-nodes"}', value: 1 }
                      - expr: '{{await KeysPanelAsync("keva", "shop", "keva-nodes")}}'
                        eval_time: 30m
                        exp_samples: [{ labels: '{}', value: 5 }]
                """);
        }
    }

    [FactIfProgram("promtool")]
    public Task A_critical_alert_fires_if_all_nodes_are_down_and_if_the_targets_vanish() => AssertRulesAsync("""
          - interval: 1m
            input_series:
              - { series: 'up{job="keva",instance="a"}', values: 0+0x20 stale }
              - { series: 'up{job="keva",instance="b"}', values: 1+0x10 0+0x9 stale }
              - { series: 'up{job="other",instance="c"}', values: 1+0x30 }
            promql_expr_test:
              - expr: ALERTS{severity="critical"}
                eval_time: 10m
                exp_samples: []
              - expr: group by (alertname) (ALERTS{severity="critical",alertstate="firing"})
                eval_time: 12m
                exp_samples: [{ labels: '{alertname="KevaClusterDown"}', value: 1 }]
              - expr: group by (alertname) (ALERTS{severity="critical",alertstate="firing"})
                eval_time: 23m
                exp_samples: [{ labels: '{alertname="KevaNoTargets"}', value: 1 }]
        """);

    private static async Task AssertRulesAsync(string tests)
    {
        using var directory = new TemporaryDirectory();
        var file = directory.Sub("test.yml");
        await File.WriteAllTextAsync(file, $"rule_files: ['{Repository.PathOf("docs", "prometheus", "alerts.yml")}']\ntests:\n{tests}");
        var result = await KevaProcess.RunAsync(["test", "rules", file], program: "promtool");

        Assert.True(result.ExitCode == 0, result.Output + result.Errors);
    }

    /// <summary>Returns the query of Grafana's panel "Keys", with these values for its variables.</summary>
    private static async Task<string> KeysPanelAsync(string job, string kubernetesNamespace, string service)
    {
        var dashboard = JsonSerializer.Deserialize<JsonElement>(
            await File.ReadAllTextAsync(Repository.PathOf("docs", "grafana", "keva.json")));
        return dashboard.GetProperty("panels").EnumerateArray().Single(panel => panel.GetProperty("title").ValueEquals("Keys"))
            .GetProperty("targets")[0].GetProperty("expr").GetString()!
            .Replace("$job", job, StringComparison.Ordinal)
            .Replace("$namespace", kubernetesNamespace, StringComparison.Ordinal)
            .Replace("$service", service, StringComparison.Ordinal);
    }

    private static string? LeaderOf(JsonElement space) => space.TryGetProperty("leader", out var leader) ? leader.GetString() : null;

    private static bool IsLaggingPeer(KeyValuePair<string, double> series) =>
        series.Key.StartsWith("keva_space_peer_lag_entries", StringComparison.Ordinal) && series.Value > 100;

    private static async Task<Dictionary<string, double>> ScrapeAsync(NodeUnderTest[] nodes)
    {
        var series = new Dictionary<string, double>(StringComparer.Ordinal);
        foreach (var node in nodes)
        {
            var metrics = PrometheusParser.Parse((await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text).Values;
            foreach (var sample in metrics.SelectMany(metric => metric.Samples))
            {
                var labels = sample.Labels.Append((Name: "instance", Value: node.Name)).Select(label => $"{label.Name}='{label.Value}'");
                series[$"{sample.Name}{{{string.Join(',', labels)}}}"] = sample.Value;
            }
        }

        return series;
    }

    /// <summary>A test in the format of <c>promtool test rules</c>. JSON is YAML, too.</summary>
    private static object TestOf(Dictionary<string, double> before, Dictionary<string, double> after)
    {
        var series = after.Select(one => new
        {
            series = one.Key,
            values = string.Create(
                CultureInfo.InvariantCulture, $"0+{TimeLapse * Math.Max(0, one.Value - before.GetValueOrDefault(one.Key)):0}x30"),
        });
        var firing = Alerts.Select(alert => new
        {
            expr = $"group by (alertname) (ALERTS{{alertname='{alert.Name}',alertstate='firing',{alert.Labels}}})",
            eval_time = "30m",
            exp_samples = new[] { new { labels = $"{{alertname='{alert.Name}'}}", value = 1 } },
        });
        return new
        {
            rule_files = new[] { Repository.PathOf("docs", "prometheus", "alerts.yml") },
            tests = new[] { new { interval = "1m", input_series = series, promql_expr_test = firing } },
        };
    }
}
