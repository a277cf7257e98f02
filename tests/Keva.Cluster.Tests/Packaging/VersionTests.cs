using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>The version that a build derives from its commit.</summary>
public sealed class VersionTests
{
    private const string CommitsAndCopies = """
        set -e
        export GIT_CONFIG_GLOBAL=/dev/null GIT_{AUTHOR,COMMITTER}_NAME=somebody GIT_{AUTHOR,COMMITTER}_EMAIL=somebody@keva.example
        git init --quiet repository
        cp "$SOURCES"/Directory.* "$SOURCES/.gitattributes" repository/
        cd repository
        echo '<Project Sdk="Microsoft.NET.Sdk" />' > any.csproj
        git add .
        GIT_COMMITTER_DATE=2026-12-22T02:49:56Z git commit --quiet --message first
        git tag first
        GIT_COMMITTER_DATE=2026-12-23T01:00:07+01:00 git commit --quiet --message second --allow-empty
        mkdir copied unpacked
        git clone --quiet --depth 1 "file://$PWD" shallow
        git worktree add --quiet worktree first
        git archive first | tar --extract --directory unpacked
        cp Directory.* any.csproj copied/
        for copy in . shallow worktree unpacked copied; do
          dotnet msbuild $copy/any.csproj -target:FindVersion -getProperty:BuildVersion
        done
        git log --format=%h
        """;

    [FactIfCommit("HEAD")]
    public async Task It_is_the_time_and_the_name_of_the_commit_in_each_kind_of_copy()
    {
        using var directory = new TemporaryDirectory();
        var made = await BashCommand.RunAsync(
            CommitsAndCopies, directory.Path, new Dictionary<string, string> { ["SOURCES"] = Repository.Root });
        Assert.True(made.ExitCode == 0, made.Output + made.Errors);

        var lines = made.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var (second, first) = ($"0.20261223.7+{lines[^2]}", $"0.20261222.24956+{lines[^1]}");
        Assert.Equal([second, second, first, first, "0.2.0"], lines[..5]);
    }
}
