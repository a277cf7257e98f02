using System.Text.Json;
using Keva.Node.Contracts.Health;
using Keva.Node.Gateway.Endpoints;
using Keva.Store;

namespace Keva.Node.Spaces;

/// <summary>Writes the answers of <see cref="SpacesEndpoint"/>.</summary>
internal static class SpaceJson
{
    /// <param name="json">The writer.</param>
    /// <param name="space">The space's record.</param>
    /// <param name="health">The space's health.</param>
    /// <param name="hasAnswered">Whether a member of the space has answered.</param>
    public static void Write(Utf8JsonWriter json, Space space, SpaceHealth health, bool hasAnswered)
    {
        json.WriteStartObject();
        json.WriteString("prefix"u8, space.Prefix.Span);
        if (hasAnswered)
        {
            json.WriteString("leader"u8, health.Leader);
        }

        if (health is { Keys: { } keys, Bytes: { } bytes })
        {
            json.WriteNumber("keys"u8, keys);
            json.WriteNumber("bytes"u8, bytes);
        }

        var known = SpaceMembers.Known(space);
        WriteNames(json, "members"u8, known.Members.Select(member => member.Name));
        if (health.Removed.Where(member => known.IsVoter(member.Id)).ToArray() is { Length: > 0 } removed)
        {
            WriteNames(json, "removed"u8, removed.Select(member => member.Name));
        }

        if (!space.IsSettled)
        {
            WriteNames(json, "moving_to"u8, SpaceMembers.Wanted(space).Members.Select(member => member.Name));
        }

        WriteIfSo(json, "ending"u8, space.IsEnding);
        WriteIfSo(json, "lost"u8, health.IsLost);
        WriteIfSo(json, "restoring"u8, health.IsRestoring);
        HealthJson.Write(json, health);
        json.WriteEndObject();
    }

    public static void Write(Utf8JsonWriter json, LostSpace lost, bool isRebuilt)
    {
        json.WriteStartObject();
        json.WriteString("prefix"u8, lost.Space.Prefix.Span);
        json.WriteBoolean("rebuilt"u8, isRebuilt);
        json.WriteString("from"u8, lost.Best?.Node.Name);
        WriteNames(json, "removed"u8, lost.Removed.Select(member => member.Name));
        json.WriteStartArray("replicas"u8);
        foreach (var (node, status) in lost.Survivors)
        {
            json.WriteStartObject();
            json.WriteString("node"u8, node.Name);
            json.WriteNumber("last_term"u8, status.LastEntry!.Value.Term.Value);
            json.WriteNumber("last_index"u8, status.LastEntry.Value.Index.Value);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        HealthJson.WriteTexts(json, "may_be_lost"u8, lost.Best is null ? LostSpace.RisksOfEmpty : LostSpace.Risks);
        json.WriteEndObject();
    }

    private static void WriteIfSo(Utf8JsonWriter json, ReadOnlySpan<byte> property, bool isSo)
    {
        if (isSo)
        {
            json.WriteBoolean(property, value: true);
        }
    }

    private static void WriteNames(Utf8JsonWriter json, ReadOnlySpan<byte> property, IEnumerable<string> names) =>
        HealthJson.WriteTexts(json, property, names.Order(StringComparer.Ordinal));
}
