using System.Globalization;
using System.Net.Http.Headers;
using System.Text.Json;

namespace Keva.Cluster.Tests.Harness;

/// <summary>The cluster health and the advice that an operator sees.</summary>
/// <param name="Survives">How many more failures the cluster survives.</param>
/// <param name="MayStop">The members that may be stopped, one at a time.</param>
/// <param name="Remedy">What to do. The last sentence says what may be stopped.</param>
internal sealed record ReportedAdvice(int Survives, string[] MayStop, string[] Remedy)
{
    /// <summary>Reads the <c>health</c> that nodes tell.</summary>
    public static ReportedAdvice Of(JsonElement health) =>
        new(health.GetProperty("survives").GetInt32(), TextsOf(health, "may_stop"), TextsOf(health, "to_do"));

    public static string[] TextsOf(JsonElement json, string name) =>
        [.. json.GetProperty(name).EnumerateArray().Select(text => text.GetString()!)];

    public override string ToString() => $"survives {Survives}, may stop {string.Join(", ", MayStop)}: {string.Join("; ", Remedy)}";
}

/// <summary>All sources from which an operator or a script learns the cluster's health.</summary>
internal static class AdviceSources
{
    private const string Gauge = "keva_server_failures_tolerated";

    /// <summary>The <c>health</c> of <c>/v1/cluster</c>.</summary>
    public static async Task<JsonElement> HealthAsync(this NodeUnderTest node) =>
        (await node.Client.SendAsync(HttpMethod.Get, "/v1/cluster")).Json.GetProperty("health");

    /// <summary>What the node says. Fails if its sources contradict each other.</summary>
    public static async Task<ReportedAdvice> AdviceAsync(this NodeUnderTest node)
    {
        var health = await node.HealthAsync();
        var reported = ReportedAdvice.Of(health);
        var dashboard = (await node.DashboardAsync()).GetProperty("health");
        Agree(node, "dashboard", health.GetRawText(), dashboard.GetRawText());

        var metrics = (await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text.Split('\n');
        Agree(
            node,
            "metric",
            string.Create(CultureInfo.InvariantCulture, $"{Gauge} {reported.Survives}"),
            metrics.First(line => line.StartsWith(Gauge, StringComparison.Ordinal)));

        var warnings = await node.WarningsAsync();
        var risk = warnings.GetValueOrDefault("quorum_at_risk");
        Agree(node, "warning", reported.Survives == 0 ? $"To do: {string.Join("; ", reported.Remedy)}." : null, risk);
        return reported;
    }

    /// <summary>
    /// The advice of <c>keva cluster status</c> when it asks this node first, and whether a script may proceed to the next node.
    /// </summary>
    public static async Task<(ReportedAdvice Told, bool MayGoOn)> StatusAdviceAsync(this NodeUnderTest node)
    {
        var shown = await node.OperateAsync("cluster", "status", "--format", "json");
        Assert.True(shown.ExitCode == 0, shown.Errors);
        using var json = JsonDocument.Parse(shown.OutputBytes);
        var survives = json.RootElement.GetProperty("quorum").GetProperty("survives").GetInt32();

        // The condition of the jq command in docs/operations/OPERATIONS.md, for any next node.
        var mayGoOn = survives >= 1
            && json.RootElement.GetProperty("may_stop").GetArrayLength() > 0
            && json.RootElement.GetProperty("members")
                .EnumerateArray()
                .All(member => member.GetProperty("ready").ValueKind == JsonValueKind.True);
        return (
            new ReportedAdvice(
                survives, ReportedAdvice.TextsOf(json.RootElement, "may_stop"), ReportedAdvice.TextsOf(json.RootElement, "advice")),
            mayGoOn);
    }

    /// <summary>The hints of the node's warnings by code.</summary>
    public static async Task<IReadOnlyDictionary<string, string>> WarningsAsync(this NodeUnderTest node) =>
        (await node.Client.SendAsync(HttpMethod.Get, "/v1/warnings")).Json.GetProperty("warnings").EnumerateArray()
            .ToDictionary(warning => warning.GetProperty("code").GetString()!, warning => warning.GetProperty("hint").GetString() ?? "");

    /// <summary>The first sample that the dashboard's page gets.</summary>
    private static async Task<JsonElement> DashboardAsync(this NodeUnderTest node)
    {
        const string Data = "data:";
        using var http = node.ClientSide.CreateClient(Eventually.Deadline);
        http.DefaultRequestHeaders.Accept.Add(new MediaTypeWithQualityHeaderValue("text/event-stream"));
        using var reader = new StreamReader(await http.GetStreamAsync($"{node.Url}/v1/dashboard"));
        while (await reader.ReadLineAsync() is { } line)
        {
            if (line.StartsWith(Data, StringComparison.Ordinal))
            {
                using var json = JsonDocument.Parse(line[Data.Length..]);
                return json.RootElement.Clone();
            }
        }

        throw new IOException("the dashboard's stream ended");
    }

    private static void Agree(NodeUnderTest node, string source, string? expected, string? said)
    {
        if (expected != said)
        {
            throw new ContradictionException($"the {source} of {node.Name} says '{said}', and not '{expected}'");
        }
    }
}

/// <summary>Two sources disagree, or are out of date. <see cref="Eventually"/> treats this like a failed request and retries.</summary>
internal sealed class ContradictionException(string message) : IOException(message);
