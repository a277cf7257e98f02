using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>Runs the test scripts in a small repository, with stand-ins for the programs that they call.</summary>
public sealed class TestScriptTests : IAsyncLifetime
{
    // Stands in for dotnet and the other scripts. The stage that STAGE names gets the OUTCOME, after it has run the ACTION.
    private const string StandIn = """
        #!/usr/bin/env bash
        [ "$1" != --list-sdks ] || echo 11.0.100
        [[ $0 != */publish ]] || { mkdir -p "${@: -1}" && cp "$0" "${@: -1}/keva"; }
        [[ $2 != build-commits ]] || echo "built: ${*:3}"
        [ "$1" = test ] || exit 0
        until [ "$1" = --results-directory ]; do shift; done
        if [[ $2 == *-results/${STAGE:-none}* ]]; then $ACTION; else OUTCOME=Passed; fi
        echo "<UnitTestResult testName=\"${NAME:-the_test}\" duration=\"00:00:01\" outcome=\"$OUTCOME\" />" >"$2/test.trx"
        [ "$OUTCOME" != Failed ]
        """;

    // The real project files, so that the stages find their real inputs. Each kind of test with real nodes gets one file.
    private const string Preparation = """
        git init -q && echo artifacts >.gitignore && chmod +x dotnet && mkdir -p scripts docs/development
        (cd "$SOURCES" && cp -r --parents scripts/{test,search,lib} tests/*/Released/Releases.cs \
          {src,tests,simulator,benchmarks,test-apps}/*/*.csproj "$OLDPWD")
        cp dotnet scripts/publish && cp dotnet scripts/simulate && cp dotnet scripts/lib/systemd-image
        cp dotnet scripts/lib/kubernetes-stage && cd tests/Keva.Cluster.Tests
        echo '[Fact]' >PlainTests.cs
        echo '[Trait(Tier.Name, Tier.Release)]' >LongTests.cs
        echo '[Trait(Tier.Name, Tier.Search)]' >HugeTests.cs
        echo '[Trait(Tier.Name, Tier.Systemd)]' >BootedTests.cs
        """;

    private const string Commit = "git add --all && git -c user.name=test -c user.email=test@keva.example commit -q --allow-empty -m test";
    private const string Release = "scripts/test --release";

    private static readonly string[] Stages =
    [
        "conventions", "classes", "aspire", "orleans", "simulator", "nodes", "long", "ordinary", "timed", "systemd", "kubernetes",
        "planted", "seeds",
    ];

    private readonly TemporaryDirectory directory = new();

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(directory.Sub("dotnet"), StandIn);
        await RunAsync(Preparation);
    }

    public Task DisposeAsync()
    {
        directory.Dispose();
        return Task.CompletedTask;
    }

    [FactIfCommit("HEAD")]
    public async Task An_edit_repeats_only_the_stages_that_read_the_file_and_a_commit_repeats_none()
    {
        Assert.Equal(Stages, StagesOf(await RunAsync(Release)));
        Assert.Empty(StagesOf(await RunAsync($"{Commit} && {Release}")));

        foreach (var (file, stages) in new[]
        {
            ("docs/development/TESTING.md", "conventions long"),
            ("tests/Keva.Cluster.Tests/HugeTests.cs", "conventions"),
            ("tests/Keva.Cluster.Tests/PlainTests.cs", "conventions nodes"),
            ("tests/Keva.Cluster.Tests/LongTests.cs", "conventions long"),
            ("tests/Keva.Cluster.Tests/BootedTests.cs", "conventions systemd"),
            ("tests/Keva.Cluster.Tests/Harness.cs", "conventions nodes long ordinary timed systemd"),
            ("tests/Keva.Simulator.Tests/Story.cs", "conventions simulator"),
            ("src/Keva.Raft/Raft.cs", "conventions classes orleans simulator nodes long ordinary timed systemd kubernetes planted seeds"),
        })
        {
            var output = await RunAsync($"echo // >>{file} && {Release}");

            Assert.Equal((file, stages), (file, string.Join(' ', StagesOf(output))));
            Assert.Equal(file.StartsWith("src/", StringComparison.Ordinal), output.Contains("== native-build", StringComparison.Ordinal));
        }
    }

    [FactIfCommit("HEAD")]
    public async Task A_stage_that_passes_after_a_failed_or_skipped_test_reports_that_failure()
    {
        await RunAsync($"STAGE=long OUTCOME=Failed {Release}", exitCode: 1);
        var flaky = await RunAsync(Release);
        Assert.Equal(["long"], StagesOf(flaky));
        Assert.Contains("FLAKY, failed earlier on the same files: the_test", flaky, StringComparison.Ordinal);
        Assert.EndsWith("\n10 passed, 0 failed, 0 skipped\n", flaky, StringComparison.Ordinal);

        await RunAsync($"STAGE=long OUTCOME=NotExecuted {Release} --stage long", exitCode: 1);
        await RunAsync($"echo // >>tests/Keva.Cluster.Tests/LongTests.cs && {Release}");
        var mended = await RunAsync(Release);
        Assert.Empty(StagesOf(mended));
        Assert.Contains("failed before the last change: the_test", mended, StringComparison.Ordinal);
    }

    [FactIfCommit("HEAD")]
    public async Task A_failure_waits_for_a_run_that_repeats_its_test_and_an_interrupted_stage_is_no_failure()
    {
        const string Classes = "STAGE=classes scripts/test --stage classes";
        await RunAsync($"NAME=slow OUTCOME=Failed {Classes} --all", exitCode: 1);
        await RunAsync($"stop() {{ kill -INT $PPID; }}; export -f stop; ACTION=stop OUTCOME=Failed {Classes}", exitCode: 130);

        Assert.DoesNotContain("FLAKY", await RunAsync($"OUTCOME=Passed {Classes}"), StringComparison.Ordinal);
        var repeated = await RunAsync($"NAME=slow OUTCOME=Passed {Classes} --all");
        Assert.EndsWith(": slow", Assert.Single(repeated.Split('\n'), line => line.Contains("FLAKY", StringComparison.Ordinal)));
    }

    [FactIfCommit("HEAD")]
    public async Task A_result_counts_only_if_all_tests_of_the_stage_ran_on_files_that_stayed_unchanged()
    {
        await RunAsync($"{Release} --filter One && scripts/test");
        await RunAsync("STAGE=nodes OUTCOME=Passed ACTION='touch docs/EDITED.md' scripts/test --all && rm docs/EDITED.md");
        Assert.Equal(["nodes"], StagesOf(await RunAsync("scripts/test --all")));

        Assert.Empty(StagesOf(await RunAsync("scripts/test")));
        Assert.Equal(Stages[6..], StagesOf(await RunAsync(Release)));
        Assert.Equal(Stages[..6], StagesOf(await RunAsync("scripts/test --all --fresh")));
        Assert.Equal(Stages[..6], StagesOf(await RunAsync("rm -rf .git && scripts/test >/dev/null && scripts/test")));
    }

    [FactIfCommit("HEAD")]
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
