using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>Runs <c>scripts/test</c> in a small repository, with stand-ins for the programs that build and test.</summary>
public sealed class TestScriptTests : IDisposable
{
    // Stands in for dotnet and the other scripts. The stage that STAGE names gets the OUTCOME, after it has run the ACTION.
    private const string StandIn = """
        #!/usr/bin/env bash
        [ "$1" != --list-sdks ] || echo 10.0.100
        [ "$1" = test ] || exit 0
        until [ "$1" = --results-directory ]; do shift; done
        if [ "${2##*/}" = "${STAGE:-}" ]; then $ACTION; else OUTCOME=Passed; fi
        echo "<UnitTestResult testName=\"test\" duration=\"00:00:01\" outcome=\"$OUTCOME\" />" >"$2/test.trx"
        [ "$OUTCOME" != Failed ]
        """;

    private const string Commit = "git add --all && git -c user.name=test -c user.email=test@keva.example commit -q --allow-empty -m test";
    private const string Release = "scripts/test --release";

    private static readonly string[] Stages =
        ["classes", "aspire", "simulator", "nodes", "long", "timed", "ordinary", "ordinary-timed", "fuzzing", "planted", "seeds"];

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [FactIfCommit("HEAD")]
    public async Task A_second_run_repeats_and_reports_only_the_stage_that_had_a_failed_or_skipped_test()
    {
        await PrepareAsync();
        foreach (var outcome in new[] { "Failed", "NotExecuted" })
        {
            Assert.Equal(Stages, StagesOf(await RunAsync($"STAGE=long OUTCOME={outcome} {Release} --fresh", exitCode: 1)));

            var resumed = await RunAsync(Release);

            Assert.Equal(["long"], StagesOf(resumed));
            Assert.Contains("long (earlier failures on this commit: 1)", resumed, StringComparison.Ordinal);
            Assert.EndsWith("\n9 passed, 0 failed, 0 skipped\n", resumed, StringComparison.Ordinal);
        }
    }

    [FactIfCommit("HEAD")]
    public async Task A_cached_result_is_reused_only_for_a_full_run_of_an_unchanged_commit()
    {
        await PrepareAsync();
        await RunAsync($"{Release} --filter One");
        await RunAsync($"STAGE=classes OUTCOME=Passed ACTION='touch edited' {Release} && rm edited");

        Assert.Equal(Stages, StagesOf(await RunAsync(Release)));
        Assert.Empty(StagesOf(await RunAsync(Release)));
        Assert.Equal(Stages, StagesOf(await RunAsync($"touch edited && {Release}")));
        Assert.Equal(Stages, StagesOf(await RunAsync($"{Commit} && {Release}")));
    }

    [FactIfCommit("HEAD")]
    public async Task Running_one_stage_skips_unneeded_builds_and_caches_the_result_for_the_full_run()
    {
        await PrepareAsync();

        var alone = await RunAsync($"{Release} --stage seeds");

        Assert.Equal(["seeds"], StagesOf(alone));
        Assert.DoesNotContain("native-build", alone, StringComparison.Ordinal);
        Assert.Equal(Stages[..^1], StagesOf(await RunAsync(Release)));
        Assert.Empty(await RunAsync("scripts/test --all --stage seeds", exitCode: 2));
    }

    private static string[] StagesOf(string output) =>
        [.. Stages.Where(stage => output.Contains($"== {stage}\n", StringComparison.Ordinal))];

    private async Task PrepareAsync()
    {
        await File.WriteAllTextAsync(directory.Sub("dotnet"), StandIn);
        await RunAsync(
            "git init -q && echo artifacts >.gitignore && chmod +x dotnet && mkdir scripts && cp \"$SCRIPTS\"/test* scripts "
            + $"&& cp dotnet scripts/publish && cp dotnet scripts/simulate && {Commit}");
    }

    private async Task<string> RunAsync(string command, int exitCode = 0)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PATH"] = $"{directory.Path}:{BashCommand.Path}",
            ["SCRIPTS"] = Repository.PathOf("scripts"),
        };
        var result = await BashCommand.RunAsync(command, directory.Path, environment);
        Assert.True(result.ExitCode == exitCode, result.Output + result.Errors);
        return result.Output;
    }
}
