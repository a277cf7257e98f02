using Keva.Cluster.Tests.Harness;
using Keva.Node.Base;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>The version that a build derives from its commit.</summary>
public sealed class VersionTests : IDisposable
{
    private const string DefineVersion = """
        version() { dotnet msbuild "$1/src/Keva.Cli/Keva.Cli.csproj" -target:FindVersion -getProperty:"$2"; }

        """;

    private readonly SampleRepository repository = new();

    public void Dispose() => repository.Dispose();

    [FactIfCommit("HEAD")]
    public async Task Only_a_release_commit_gets_a_release_version_and_other_commits_get_a_prerelease_version()
    {
        var versions = await repository.LinesOfAsync(DefineVersion + """
            step() { last_release "$1"; GIT_COMMITTER_DATE=$2 commit "$3"; version . PackageVersion; }
            step ''     2026-12-22T02:49:56Z      'Release'
            step 1.0.0  2026-12-22T03:00:00Z      'Release 1.0.0'
            step 1.0.0  2026-12-22T03:00:00Z      'Describe Release 1.0.0'
            step 1.0.0  2026-12-23T01:00:07+01:00 'Release 1.1.0'
            step 1.10.9 2026-12-24T10:00:00Z      'Release 1.10.9'
            step 1.10.9 2026-12-24T10:00:01Z      'Release 1.10.9 again'
            """);

        Assert.Equal(
            [
                "1.0.0-dev.20261222.24956",
                "1.0.0",
                "1.0.1-dev.20261222.30000",
                "1.0.1-dev.20261223.7",
                "1.10.9",
                "1.10.10-dev.20261224.100001",
            ],
            versions);
    }

    [FactIfCommit("HEAD")]
    public async Task A_shallow_clone_or_worktree_or_archive_has_the_same_version_as_its_repository()
    {
        var lines = await repository.LinesOfAsync(DefineVersion + """
            copies() {
              git clone --quiet --depth 1 "file://$PWD" "../$1-shallow"
              git worktree add --quiet --detach "../$1-worktree"
              git archive --prefix="$1-unpacked/" HEAD | tar --extract --directory ..
              git log -1 --format=%h
              for copy in . "../$1"-*; do version "$copy" BuildVersion; done
            }
            last_release 1.2.0
            commit 'Release 1.2.0'
            copies release
            GIT_COMMITTER_DATE=2026-12-22T02:49:56Z commit 'Allow <, & and "$(quotes)"; 100%'
            copies later
            """);

        Assert.Equal(Enumerable.Repeat($"1.2.0+{lines[0]}", 4), lines[1..5]);
        Assert.Equal(Enumerable.Repeat($"1.2.1-dev.20261222.24956+{lines[5]}", 4), lines[6..]);
    }

    [FactIfCommit("HEAD")]
    public async Task A_source_tree_without_Git_metadata_gets_a_development_version()
    {
        var versions = await repository.LinesOfAsync(DefineVersion + """
            last_release 1.2.0
            commit 'Release 1.2.0'
            rm -rf .git
            version . BuildVersion
            """);

        Assert.Equal(["1.2.1-dev"], versions);
    }

    /// <summary>Programs that were compiled against a release ask for this version.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public void The_assembly_version_never_changes() =>
        Assert.Equal(new Version(0, 1, 0, 0), typeof(NodeVersion).Assembly.GetName().Version);
}
