using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using YamlDotNet.RepresentationModel;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>Lints and renders the chart. The stage <c>kubernetes</c> runs it.</summary>
public sealed class HelmChartTests : IDisposable
{
    private const string Chart = "\"$CHART\" --set image.repository=keva";
    private const string Render = $"helm template keva {Chart}";
    private const string AllOptions = "--set follower.enabled=true,serviceMonitor.enabled=true,tls.issuerRef.name=own "
        + "--set recovery.copyClaim=copy,recovery.source=keva-1 --set-string recovery.recover=0123456789012345";

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [FactIfProgram("helm")]
    public async Task The_chart_passes_the_linter_and_renders_the_same_text_twice()
    {
        foreach (var options in new[] { "", AllOptions, "--set tls.existingSecret=own,replicaCount=1,standalone=true" })
        {
            await OutputOfAsync($"helm lint --strict {Chart} {options}");
            Assert.Equal(await OutputOfAsync($"{Render} {options}"), await OutputOfAsync($"{Render} {options}"));
        }
    }

    [FactIfProgram("helm")]
    public async Task The_probes_use_documented_routes()
    {
        using var described = JsonDocument.Parse(
            await File.ReadAllTextAsync(Repository.PathOf("src", "Keva.Node", "Http", "Routes", "Cluster", "openapi.json")));

        var container = (await RenderAsync("StatefulSet", ""))["spec"]["template"]["spec"]["containers"][0];

        Assert.All(
            ["startupProbe", "livenessProbe", "readinessProbe"],
            probe => Assert.True(
                described.RootElement.GetProperty("paths").TryGetProperty(container[probe]["httpGet"]["path"].ToString(), out _), probe));
    }

    [FactIfProgram("helm")]
    public async Task A_wrong_value_is_refused_by_its_name()
    {
        foreach (var (values, name) in new[]
        {
            ("replicas=5", "replicas"),
            ("replicaCount=2", "replicaCount"),
            ("standalone=true", "replicaCount"),
            ("image.repository=", "image.repository"),
            ("recovery.recover=latest", "recover"),
            ("recovery.recover=a123456789012345,recovery.abandon=A123456789012345", "abandon"),
            ("tls.existingSecret=a,tls.issuerRef.name=b", "issuerRef"),
        })
        {
            var result = await RunAsync($"{Render} --set {values}");

            Assert.NotEqual(0, result.ExitCode);
            Assert.Contains(name, result.Errors, StringComparison.Ordinal);
        }
    }

    [FactIfProgram("helm")]
    public async Task Scaling_and_recovering_change_the_desired_state_and_restart_no_pod()
    {
        const string Options = "--is-upgrade --set replicaCount=1,recovery.source=keva-0 --set-string recovery.recover=0123456789012345";

        var file = (await RenderAsync("ConfigMap", Options))["data"]["desired.toml"].ToString();

        Assert.Equal("members = 1\nrecover = \"0123456789012345\"\nsource = \"keva-0\"", file.Trim());
        Assert.Equal(
            (await RenderAsync("StatefulSet", ""))["spec"]["template"], (await RenderAsync("StatefulSet", Options))["spec"]["template"]);
    }

    // Argo CD runs helm template, for which every change is an installation.
    [FactIfProgram("helm")]
    public async Task Without_access_to_Kubernetes_an_installation_renders_like_an_upgrade()
    {
        foreach (var options in new[] { AllOptions, "--set replicaCount=0", "--set replicaCount=1" })
        {
            Assert.Equal(await OutputOfAsync($"{Render} {options} --is-upgrade"), await OutputOfAsync($"{Render} {options}"));
        }
    }

    [FactIfProgram("helm")]
    public async Task Scaling_alone_never_changes_the_founders()
    {
        foreach (var (values, founders) in new[] { ("0", 3), ("1", 3), ("9", 3), ("1,standalone=true", 1) })
        {
            var map = await RenderAsync("ConfigMap", $"--is-upgrade --set replicaCount={values}");

            Assert.Equal(founders, map["data"]["founders"].ToString().Split(',').Length);
        }
    }

    [FactIfProgram("helm")]
    public async Task Settings_reach_the_node_as_they_were_written()
    {
        await File.WriteAllTextAsync(directory.Sub("values.yaml"), "settings: { a.b: 20000000, c: { d: [x/, y/], e: '$(HOME): \"' } }");

        var arguments = (await RenderAsync("StatefulSet", "--values values.yaml"))["spec"]["template"]["spec"]["containers"][0]["args"];

        Assert.Equal(
            ["--set", "a.b=20000000", "--set", "c.d=x/,y/", "--set", "c.e=$$(HOME): \""],
            ((YamlSequenceNode)arguments).Select(argument => argument.ToString()).SkipWhile(argument => argument != "--set"));
    }

    [FactIfProgram("helm")]
    public async Task No_pod_has_a_volume_that_kubectl_drain_refuses_and_temporary_files_go_to_a_claim()
    {
        Assert.All(await RenderPodsAsync(""), pod => Assert.DoesNotContain(new YamlScalarNode("emptyDir"), pod.AllNodes));
        foreach (var (kind, path) in new[] { ("StatefulSet", "/backups"), ("Deployment", "/copy") })
        {
            var container = (await RenderAsync(kind, AllOptions))["spec"]["template"]["spec"]["containers"][0];

            Assert.Equal(path, ((YamlSequenceNode)container["env"]).Single(one => one["name"].ToString() == "TMPDIR")["value"].ToString());
            Assert.Contains((YamlSequenceNode)container["volumeMounts"], mount => mount["mountPath"].ToString() == path);
        }
    }

    [FactIfProgram("helm")]
    public async Task All_pods_get_the_labels_and_annotations_and_keep_their_component()
    {
        var pods = await RenderPodsAsync(@"--set 'podLabels.a=b,podAnnotations.c=d,podLabels.app\.kubernetes\.io/component=other'");

        Assert.All(pods, pod => Assert.Equal("b d", $"{pod["metadata"]["labels"]["a"]} {pod["metadata"]["annotations"]["c"]}"));
        Assert.Equal(
            ["follower", "node", "secrets", "secrets"],
            pods.Select(pod => pod["metadata"]["labels"]["app.kubernetes.io/component"].ToString()).Order(StringComparer.Ordinal));
    }

    [FactIfProgram("helm")]
    public async Task With_the_values_for_OpenShift_no_pod_names_a_user_or_a_group()
    {
        var pods = await RenderPodsAsync(await ValuesOfPageAsync("### OpenShift"));

        Assert.All(pods, pod => Assert.Equal("true", pod["spec"]["securityContext"]["runAsNonRoot"].ToString()));
        Assert.DoesNotContain(pods.SelectMany(pod => pod.AllNodes), node => node.ToString() is "runAsUser" or "runAsGroup" or "fsGroup");
    }

    [FactIfProgram("helm")]
    public async Task With_the_values_for_a_mesh_no_pod_gets_a_sidecar()
    {
        var pods = await RenderPodsAsync(await ValuesOfPageAsync("### A service mesh"));

        Assert.All(pods, pod => Assert.Equal("false", pod["metadata"]["labels"]["sidecar.istio.io/inject"].ToString()));
    }

    // Kubernetes refuses to change a Job, and Argo CD applies the Job at each sync.
    [FactIfProgram("helm")]
    public async Task A_changed_Job_has_a_new_name()
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var values in new[] { "replicaCount=3", "image.tag=2", "podLabels.a=b", "podAnnotations.a=b", "tls.extraHosts={a}" })
        {
            Assert.True(names.Add((await RenderAsync("Job", $"--set '{values}'"))["metadata"]["name"].ToString()), values);
        }
    }

    [FactIfProgram("helm")]
    public async Task One_cluster_can_be_recovered_while_another_one_is_abandoned()
    {
        var map = await RenderAsync("ConfigMap", "--set recovery.recover=a123456789012345,recovery.abandon=b123456789012345");

        Assert.Equal(
            "members = 3\nabandon = \"b123456789012345\"\nrecover = \"a123456789012345\"", map["data"]["desired.toml"].ToString().Trim());
    }

    [FactIfProgram("helm")]
    public async Task Scaling_a_running_cluster_to_one_pod_needs_the_same_image_and_a_ready_first_pod()
    {
        const string Ready = "status: { conditions: [{ type: Ready, status: 'True' }, { type: Other, status: 'False' }] }";

        // This copy of the chart takes the answers of lookup from a value.
        await OutputOfAsync("""
            cp -r "$CHART" chart && sed -i -E 's/lookup "[^"]*" "(\w+)".* \}\}/.Values.global.\1 }}/' chart/templates/guard.yaml
            """);
        foreach (var (running, pod, values, refusal) in new (int, string, string, string?)[]
        {
            (3, Ready, "replicaCount=1,resources.limits.memory=400Mi", null),
            (3, Ready, "replicaCount=1,image.tag=2", "one change at a time"),
            (3, "status: { conditions: [{ type: Ready, status: 'False' }] }", "replicaCount=1", "keva-0 is not ready"),
            (3, $"{Ready}, metadata: {{ deletionTimestamp: now }}", "replicaCount=1", "keva-0 is not ready"),
            (3, "", "replicaCount=1", "keva-0 is not ready"),
            (3, "", "replicaCount=0,image.tag=2", null),
            (1, "", "replicaCount=1,image.tag=2", null),
            (0, "", "replicaCount=1,image.tag=2", null),
        })
        {
            await File.WriteAllTextAsync(directory.Sub("values.yaml"), $$"""
                image: { repository: keva, tag: 1 }
                global:
                  Pod: { {{pod}} }
                  StatefulSet: { spec: { replicas: {{running}}, template: { spec: { containers: [{ name: keva, image: 'keva:1' }] } } } }
                """);

            var result = await RunAsync($"helm template keva chart --values values.yaml --set {values}");

            Assert.True((refusal is null) == (result.ExitCode == 0), $"{running} pods, {values}: {result.Errors}");
            Assert.Contains(refusal ?? "", result.Errors, StringComparison.Ordinal);
        }
    }

    [FactIfProgram("helm")]
    public async Task The_alerts_are_those_of_the_manual_and_look_only_at_the_release()
    {
        var rules = await WriteRulesAsync("rules.yml", AllOptions);

        await OutputOfAsync("promtool check rules rules.yml");
        Assert.All(
            (YamlSequenceNode)rules["groups"][0]["rules"],
            rule => Assert.DoesNotMatch(@"\b(up|keva_\w+)\b(?!\{namespace=)", rule["expr"].ToString()));
        Assert.Equal(
            await File.ReadAllTextAsync(Repository.PathOf("docs", "prometheus", "alerts.yml")),
            await File.ReadAllTextAsync(DeploymentFiles.PathOf("helm/keva/alerts.yml")));
    }

    [FactIfProgram("helm")]
    public async Task A_healthy_release_hides_neither_the_outage_nor_the_lost_targets_of_another_release()
    {
        await WriteRulesAsync("shop.yml", $"{AllOptions} --namespace shop");
        await WriteRulesAsync("blog.yml", $"{AllOptions} --namespace blog");
        await File.WriteAllTextAsync(directory.Sub("test.yml"), """
            rule_files: [shop.yml, blog.yml]
            tests:
              - interval: 1m
                input_series:
                  - { series: 'up{job="keva",namespace="shop",service="keva-nodes",instance="keva-0"}', values: 0+0x10 stale }
                  - { series: 'up{job="keva",namespace="shop",service="other-keva-nodes",instance="other-keva-0"}', values: 1+0x20 }
                  - { series: 'up{job="keva",namespace="blog",service="keva-nodes",instance="keva-0"}', values: 1+0x20 }
                promql_expr_test:
                  - expr: count by (alertname, namespace, release) (ALERTS{severity="critical",alertstate="firing"})
                    eval_time: 10m
                    exp_samples: [{ labels: '{alertname="KevaClusterDown",namespace="shop",release="keva"}', value: 1 }]
                  - expr: count by (alertname, namespace, release) (ALERTS{severity="critical",alertstate="firing"})
                    eval_time: 20m
                    exp_samples: [{ labels: '{alertname="KevaNoTargets",namespace="shop",release="keva"}', value: 1 }]
            """);

        await OutputOfAsync("promtool test rules test.yml");
    }

    /// <summary>Returns the option that gives Helm the first block of YAML below a heading of the chart's page.</summary>
    private async Task<string> ValuesOfPageAsync(string heading)
    {
        var page = await File.ReadAllTextAsync(Repository.PathOf("docs", "operations", "KUBERNETES.md"));
        await File.WriteAllTextAsync(directory.Sub("page.yaml"), page.Split(heading)[1].Split("```")[1]["yaml".Length..]);
        return "--values page.yaml";
    }

    private async Task<YamlNode> WriteRulesAsync(string name, string options)
    {
        var rules = (await RenderAsync("PrometheusRule", options))["spec"];
        await using var file = File.CreateText(directory.Sub(name));
        new YamlStream(new YamlDocument(rules)).Save(file, assignAnchors: false);
        return rules;
    }

    private async Task<YamlNode> RenderAsync(string kind, string options) =>
        (await RenderAllAsync(options)).Single(root => root["kind"].ToString() == kind);

    /// <summary>The templates of the nodes, the follower, the Job and the CronJob.</summary>
    private async Task<YamlNode[]> RenderPodsAsync(string options)
    {
        YamlNode[] pods = [.. (await RenderAllAsync($"--set follower.enabled=true {options}")).SelectMany(root => root.AllNodes)
            .OfType<YamlMappingNode>().Where(node => node.Children.ContainsKey("template")).Select(node => node["template"])];
        Assert.Equal(4, pods.Length);
        return pods;
    }

    private async Task<IEnumerable<YamlNode>> RenderAllAsync(string options)
    {
        var stream = new YamlStream();
        stream.Load(new StringReader(await OutputOfAsync($"{Render} {options}")));
        return stream.Documents.Select(document => document.RootNode);
    }

    private async Task<string> OutputOfAsync(string command)
    {
        var result = await RunAsync(command);
        Assert.True(result.ExitCode == 0, result.Output + result.Errors);
        return result.Output;
    }

    private Task<ProgramResult> RunAsync(string command) =>
        BashCommand.RunAsync(command, directory.Path, new Dictionary<string, string> { ["CHART"] = DeploymentFiles.PathOf("helm/keva") });
}
