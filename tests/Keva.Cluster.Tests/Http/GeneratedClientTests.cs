using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Http;

/// <summary>
/// Generates clients with the commands of docs/reference/HTTP.md, which install the generators from NuGet and npm. Then runs a program with
/// each client at a follower. The program must print what its "prints" comments say.
/// </summary>
[Trait(Tier.Name, Tier.Release)]
public sealed class GeneratedClientTests(ITestOutputHelper output)
{
    private const string RunDotNet = "dotnet build -warnaserror >&2 && dotnet run --no-build";
    private const string RunTypeScript = "npx tsc --strict --target es2022 --module nodenext example.mts >&2 && node example.mjs";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    // The tools must send no telemetry, look for no updates, and leave no build server behind.
    private static readonly Dictionary<string, string> Variables = new(StringComparer.Ordinal)
    {
        ["DOTNET_CLI_TELEMETRY_OPTOUT"] = "true",
        ["DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE"] = "true",
        ["DOTNET_NOLOGO"] = "true",
        ["KIOTA_CLI_TELEMETRY_OPTOUT"] = "true",
        ["KIOTA_OFFLINE_ENABLED"] = "true",
        ["MSBUILDDISABLENODEREUSE"] = "1",
        ["NuGetAudit"] = "false",
        ["REDOCLY_TELEMETRY"] = "off",
        ["UseSharedCompilation"] = "false",
        ["npm_config_audit"] = "false",
        ["npm_config_ignore_scripts"] = "true",
        ["npm_config_update_notifier"] = "false",
    };

    [FactIfProgram("bash")]
    public Task The_client_of_NSwag_writes_reads_lists_and_runs_a_transaction() => CheckAsync("NSwag", ".cs", "Program", RunDotNet);

    [FactIfProgram("bash")]
    public Task The_client_of_Kiota_writes_reads_lists_and_runs_a_transaction() => CheckAsync("Kiota", ".cs", "Program", RunDotNet);

    [FactIfProgram("npm")]
    public Task The_client_of_openapi_typescript_writes_reads_lists_and_runs_a_transaction() =>
        CheckAsync("openapi-typescript", ".mts", "example", RunTypeScript);

    private static async Task<string> RunAsync(string commands, string directory)
    {
        var result = await BashCommand.RunAsync("set -e\n" + commands, directory, Variables, Deadline);
        Assert.True(result.ExitCode == 0, $"{commands}\n{result.Output}\n{string.Join('\n', result.ErrorLines)}");
        return result.Output.Trim();
    }

    private async Task CheckAsync(string generator, string extension, string fileName, string run)
    {
        var page = await File.ReadAllTextAsync(Repository.PathOf("docs", "reference/HTTP.md"));
        var commands = page.Split($"### {generator}\n\n```sh\n")[1].Split("```")[0];
        var code = await File.ReadAllTextAsync(Repository.PathOf("tests/Keva.Cluster.Tests/Http/GeneratedClients", generator + extension));
        var expected = code.Split(" prints ").Skip(1).Select(rest => rest.Split('\n')[0]);
        using var scratch = new TemporaryDirectory();
        var directory = Directory.CreateDirectory(Path.Combine(scratch.Path, "example")).FullName;
        await using var cluster = await SharedClusters.BorrowAsync(output);
        var follower = cluster.AllBut(await cluster.LeaderAsync())[0];
        var description = await follower.Client.SendAsync(HttpMethod.Get, "/openapi.json");
        await File.WriteAllTextAsync(Path.Combine(directory, "openapi.json"), description.Text);

        await RunAsync(commands, directory);
        await File.WriteAllTextAsync(
            Path.Combine(directory, fileName + extension), code.Replace("http://127.0.0.1:3800", follower.Url, StringComparison.Ordinal));

        Assert.Equal(string.Join('\n', expected), await RunAsync(run, directory));
    }
}
