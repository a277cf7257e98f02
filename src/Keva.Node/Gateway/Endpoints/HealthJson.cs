using System.Text.Json;
using Keva.Node.Contracts.Health;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Gateway.Endpoints;

/// <summary>Writes the health of the cluster as JSON, for programs and for the dashboard.</summary>
internal static class HealthJson
{
    /// <summary>Writes the property <c>health</c> for the whole cluster.</summary>
    public static void Write(Utf8JsonWriter json, OverallHealth overall)
    {
        var advice = new HealthAdvice(overall);
        json.WriteStartObject("health"u8);
        WriteGroup(json, overall.Main, overall.Spare, overall.Main.HasMajority, overall.MayStop);
        WriteAdvice(json, advice.Sentence, advice.Problems, advice.ToDo);
        if (overall.Spaces is { Count: > 0 } spaces)
        {
            json.WriteStartObject("spaces"u8);
            json.WriteNumber("count"u8, spaces.Count);
            json.WriteNumber("whole"u8, spaces.Whole);
            json.WriteNumber("without_quorum"u8, spaces.WithoutQuorum);
            json.WriteNumber("lost"u8, spaces.Lost);
            json.WriteNumber("restoring"u8, spaces.Restoring);
            json.WriteNumber("unknown"u8, spaces.Unknown);
            json.WriteNumber("spare"u8, spaces.Spare);
            WriteTexts(json, "needed"u8, spaces.Needed);
            WriteTexts(json, "missing"u8, spaces.Missing);
            json.WriteEndObject();
        }

        json.WriteEndObject();
    }

    /// <summary>Writes the property <c>health</c> for one space.</summary>
    public static void Write(Utf8JsonWriter json, SpaceHealth space)
    {
        var mayStop = space.Replicas.Members.UnionBy(space.Holders, member => member.Id).Where(member => !space.Needs(member.Id));
        json.WriteStartObject("health"u8);
        WriteGroup(json, space.Replicas, space.Spare, space.HasMajority, space.HasMajority == true ? mayStop : []);
        WriteAdvice(json, SpaceAdvice.SentenceOf(space), SpaceAdvice.ProblemsOf(space), SpaceAdvice.StepsFor(space));
        json.WriteEndObject();
    }

    public static string NameOf(MemberStanding standing) => standing switch
    {
        MemberStanding.Serves => "serves",
        MemberStanding.Silent => "silent",
        MemberStanding.DiskFull => "disk_full",
        MemberStanding.DiskStalls => "disk_stalls",
        MemberStanding.LagsBehind => "lags_behind",
        _ => "unknown",
    };

    private static void WriteGroup(
        Utf8JsonWriter json, ClusterHealth health, int spare, bool? hasMajority, IEnumerable<MemberHealth> mayStop)
    {
        json.WriteString("judged_by"u8, health.Judge.IsNone ? null : NameOf(health, health.Judge));
        json.WriteNumber("voters"u8, health.Voters);
        json.WriteNumber("serving"u8, health.Serving);
        json.WriteNumber("needed"u8, health.Needed);
        json.WriteNumber("survives"u8, Math.Max(0, spare));
        json.WritePropertyName("has_quorum"u8);
        if (hasMajority is { } known)
        {
            json.WriteBooleanValue(known);
        }
        else
        {
            json.WriteNullValue();
        }

        WriteTexts(json, "may_stop"u8, mayStop.Select(member => member.Name));
        json.WriteStartArray("broken_links"u8);
        foreach (var link in health.BrokenLinks)
        {
            json.WriteStartArray();
            json.WriteStringValue(NameOf(health, link.One));
            json.WriteStringValue(NameOf(health, link.Other));
            json.WriteEndArray();
        }

        json.WriteEndArray();
    }

    private static void WriteAdvice(Utf8JsonWriter json, string sentence, IEnumerable<string> problems, IEnumerable<string> toDo)
    {
        json.WriteString("sentence"u8, sentence);
        WriteTexts(json, "problems"u8, problems);
        WriteTexts(json, "to_do"u8, toDo);
    }

    private static string NameOf(ClusterHealth health, NodeId id) =>
        health.Members.FirstOrDefault(member => member.Id == id)?.Name ?? id.ToString();

    public static void WriteTexts(Utf8JsonWriter json, ReadOnlySpan<byte> name, IEnumerable<string> texts)
    {
        json.WriteStartArray(name);
        foreach (var text in texts)
        {
            json.WriteStringValue(text);
        }

        json.WriteEndArray();
    }
}
