using System.Text.Json;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.PartialFailures;

/// <summary>What <c>keva cluster status --format json</c> has printed.</summary>
internal sealed class StatusOutput(JsonElement json)
{
    public int Survives => json.GetProperty("quorum").GetProperty("survives").GetInt32();

    public string[] MayStop => ReportedAdvice.TextsOf(json, "may_stop");

    public string Advice => string.Join("; ", ReportedAdvice.TextsOf(json, "advice"));

    public IEnumerable<(string? Node, string? Peer, string? Relay)> Detours =>
        from warning in Warnings("link_broken")
        from detour in warning.GetProperty("detours").EnumerateArray()
        select (warning.GetProperty("node").GetString(), detour.GetProperty("peer").GetString(), detour.GetProperty("relay").GetString());

    public bool HasWarning(string code, NodeUnderTest from) =>
        Warnings(code).Any(warning => warning.GetProperty("node").ValueEquals(from.Name));

    public bool Advises(string words) => Advice.Contains(words, StringComparison.Ordinal);

    private IEnumerable<JsonElement> Warnings(string code) =>
        json.GetProperty("warnings").EnumerateArray().Where(warning => warning.GetProperty("code").ValueEquals(code));
}
