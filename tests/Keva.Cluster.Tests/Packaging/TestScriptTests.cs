using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>Runs the test scripts in a small directory, with stand-ins for the programs that they call.</summary>
public sealed class TestScriptTests : IAsyncLifetime
{
    // Stands in for dotnet and the other scripts. The stage that STAGE names gets the OUTCOME, after it has run the ACTION.
    private const string StandIn = """
        #!/usr/bin/env bash
        [ "$1" != --list-sdks ] || echo 11.0.100
        [[ $0 != */publish || $STAGE != native-build ]] || exit 1
        [[ $2 != build-commits ]] || echo "built: ${*:3}"
        [ "$1" = test ] || exit 0
        until [ "$1" = --results-directory ]; do shift; done
        if [[ $2 == *-results/${STAGE:-none}* ]]; then $ACTION; else OUTCOME=Passed; fi
        echo "<UnitTestResult testName=\"the_test\" duration=\"00:00:01\" outcome=\"$OUTCOME\" />" >"$2/test.trx"
        [ "$OUTCOME" != Failed ]
        """;

    private const string Preparation = """
        (cd "$SOURCES" && cp -r --parents scripts/{test,search,lib} tests/*/Released/Releases.cs "$OLDPWD")
        chmod +x dotnet
        for script in publish simulate lib/systemd-image lib/kubernetes-stage; do cp dotnet scripts/$script; done
        """;

    private const string Release = "scripts/test --release";

    private static readonly string[] Stages =
    [
        "conventions", "classes", "aspire", "orleans", "simulator", "nodes", "long", "ordinary", "timed", "systemd", "kubernetes",
        "planted", "seeds",
    ];

    private readonly TemporaryDirectory directory = new();

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(directory.Sub("dotnet"), StandIn);
        await RunAsync(Preparation);
    }

    public ValueTask DisposeAsync()
    {
        directory.Dispose();
        return ValueTask.CompletedTask;
    }

    [FactOnLinux]
    public async Task Each_run_has_all_stages_of_its_tier_whatever_ran_before()
    {
        var release = await RunAsync(Release);

        Assert.Equal(Stages, StagesOf(release));
        Assert.EndsWith("\n10 passed, 0 failed, 0 skipped\n", release, StringComparison.Ordinal);
        Assert.Equal(Stages[..6], StagesOf(await RunAsync("scripts/test --all")));
        Assert.Equal(Stages[..6], StagesOf(await RunAsync("scripts/test")));
    }

    [FactOnLinux]
    public async Task A_failed_test_fails_only_its_own_run_and_the_other_stages_still_run()
    {
        // The stage 'simulator' runs in the background.
        var failed = await RunAsync("STAGE=simulator OUTCOME=Failed scripts/test --all", exitCode: 1);

        Assert.EndsWith("FAILED the_test\n5 passed, 1 failed, 0 skipped\n", failed, StringComparison.Ordinal);
        Assert.EndsWith("\n1 passed, 0 failed, 0 skipped\n", await RunAsync("scripts/test --stage classes"), StringComparison.Ordinal);
    }

    [FactOnLinux]
    public async Task Only_the_quick_tier_may_skip_a_test()
    {
        await RunAsync("STAGE=nodes OUTCOME=NotExecuted scripts/test");
        await RunAsync("STAGE=nodes OUTCOME=NotExecuted scripts/test --all", exitCode: 1);
    }

    [FactOnLinux]
    public async Task A_failed_build_of_the_native_program_fails_the_run() =>
        Assert.DoesNotContain("nodes", StagesOf(await RunAsync("STAGE=native-build scripts/test --all", exitCode: 1)));

    [FactOnLinux]
    public async Task Ctrl_C_ends_the_run_and_starts_no_further_stage()
    {
        const string Interrupt = "stop() { kill -INT $PPID; }; export -f stop; STAGE=classes ACTION=stop OUTCOME=Failed";

        Assert.Equal(["classes"], StagesOf(await RunAsync($"{Interrupt} scripts/test --stage classes --stage aspire", exitCode: 130)));
    }

    [FactOnLinux]
    public async Task A_stage_that_runs_alone_gets_only_the_builds_that_it_needs()
    {
        var seeds = await RunAsync($"{Release} --stage seeds");
        var nodes = await RunAsync("scripts/test --all --stage nodes");
        var search = await RunAsync("scripts/search --stage fuzzing");

        Assert.Equal(["seeds"], StagesOf(seeds));
        Assert.DoesNotContain("native-build", seeds + search, StringComparison.Ordinal);
        Assert.Contains($"built: {Released.Releases.Neighbour}\n", nodes.Split("== nodes")[0], StringComparison.Ordinal);
        Assert.EndsWith("\n1 passed, 0 failed, 0 skipped\n", search, StringComparison.Ordinal);
        Assert.Empty(await RunAsync("scripts/test --all --stage seeds", exitCode: 2));
    }

    private static string[] StagesOf(string output) =>
        [.. Stages.Where(stage => output.Contains($"== {stage}\n", StringComparison.Ordinal))];

    private async Task<string> RunAsync(string command, int exitCode = 0)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PATH"] = $"{directory.Path}:{BashCommand.Path}",
            ["SOURCES"] = Repository.Root,
        };
        var result = await BashCommand.RunAsync(command, directory.Path, environment);
        Assert.True(result.ExitCode == exitCode, result.Output + result.Errors);
        return result.Output;
    }
}
