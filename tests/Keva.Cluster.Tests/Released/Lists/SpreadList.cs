using System.Text.Json;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released.Lists;

/// <summary>The JSON fields that exist only in a cluster with spread keys.</summary>
internal static class SpreadList
{
    private static readonly string[] Commands = ["spread --status", "spread --dry-run", "unspread --dry-run"];

    public static async Task<PromisedFields> CurrentAsync(NodeUnderTest node)
    {
        var fields = new PromisedFields();
        await Eventually.BecomesTrueAsync(
            async () => (await node.SpacesAsync()).All(part => part.TryGetProperty("keys", out _)), "all parts report their sizes");
        foreach (var command in Commands)
        {
            var output = await node.DoAsync([.. command.Split(' '), "--format", "json"]);
            fields.Add($"keva {command} --format json: ", JsonElement.Parse(output));
        }

        return fields;
    }
}
