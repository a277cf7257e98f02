using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Keva.Node.Backups.Files;

namespace Keva.Cluster.Tests.Backups;

/// <summary>Steps for nodes with <c>backup.changes</c>.</summary>
internal static class ChangeSteps
{
    public static string[] SettingsFor(string directory) =>
        [$"backup.directory={directory}", "backup.changes=on", "warnings.low-disk-bytes=0B"];

    /// <summary>The present time in microseconds. A seventh digit could by chance mark a revision, as in a time from a history.</summary>
    public static string Now() => DateTime.UtcNow.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);

    /// <summary>The field <c>backup.changes</c> of the node's warnings.</summary>
    public static async Task<JsonElement> ChangesAsync(this NodeUnderTest node) =>
        (await node.Client.SendAsync(HttpMethod.Get, "/v1/warnings")).Json.GetProperty("backup").GetProperty("changes");

    public static async Task<bool> SavesChangesAsync(this NodeUnderTest node) => await node.ChangesAsync() is var changes
        && !changes.TryGetProperty("problem", out _) && changes.TryGetProperty("age_seconds", out var age) && age.GetInt64() <= 2;

    public static Task WaitUntilChangesAreSavedAsync(this NodeUnderTest node) =>
        Eventually.BecomesTrueAsync(node.SavesChangesAsync, $"{node.Name} saves changes");

    /// <summary>Waits for the node's word. The files may show a write whose sync has failed.</summary>
    public static Task WaitUntilEarlierWritesAreSavedAsync(this NodeUnderTest node)
    {
        var waited = Stopwatch.StartNew();
        return Eventually.BecomesTrueAsync(
            async () => waited.Elapsed.TotalSeconds is var seconds
                && (await node.ChangesAsync()).TryGetProperty("age_seconds", out var age) && age.GetInt64() + 1 <= seconds,
            $"{node.Name} has saved the earlier writes");
    }

    /// <summary>The spans that <c>keva backup list</c> shows, of all clusters.</summary>
    public static async Task<JsonElement[]> SpansAsync(string directory)
    {
        var listed = await KevaProcess.RunAsync("backup", "list", directory, "--format", "json");
        Assert.True(listed.Output.Length > 0, listed.Errors);
        var clusters = JsonSerializer.Deserialize<JsonElement>(listed.Output).GetProperty("clusters").EnumerateArray();
        JsonElement[] spans = [.. clusters.SelectMany(cluster => cluster.GetProperty("spans").EnumerateArray())];
        Assert.Equal(spans.Length > 0 ? 0 : 1, listed.ExitCode);
        return spans;
    }

    public static async Task<bool> HasRevisionAsync(string directory, long revision) =>
        (await SpansAsync(directory)).Any(span => span.GetProperty("to_revision").GetInt64() >= revision);

    public static Task WaitForRevisionAsync(string directory, long revision) => Eventually.BecomesTrueAsync(
        () => HasRevisionAsync(directory, revision), "the directory has the revision", pause: Eventually.ProgramPollInterval);

    /// <summary>Builds a backup of the moment, and returns its revision and its keys.</summary>
    public static async Task<(long Revision, Dictionary<string, string> Keys)> BuildAsync(
        string directory, string until, string file, string? program = null)
    {
        var built = await KevaProcess.RunAsync(["backup", "build", directory, "--until", until, "--output", file], program: program);
        Assert.True(built.ExitCode == 0, built.Errors);
        await using var stream = File.OpenRead(file);
        using var reader = new BackupReader(stream, file);
        var description = await reader.BeginAsync(CancellationToken.None);
        var keys = new Dictionary<string, string>(StringComparer.Ordinal);
        while (await reader.ReadAsync(CancellationToken.None) is { } records)
        {
            foreach (var record in records)
            {
                keys[Encoding.UTF8.GetString(record.Key)] = Encoding.UTF8.GetString(record.Value);
            }
        }

        return (description.Revision, keys);
    }
}
