using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>A git repository with Keva's build settings and release script, and one empty project in place of the sources.</summary>
internal sealed class SampleRepository : IDisposable
{
    /// <summary>What every script may use. <c>last_release 1.2.0</c> writes that number into the build settings.</summary>
    private const string Preamble = """
        set -e
        export GIT_CONFIG_GLOBAL=/dev/null GIT_{AUTHOR,COMMITTER}_NAME=somebody GIT_{AUTHOR,COMMITTER}_EMAIL=somebody@keva.example
        last_release() { sed -i "s|<LastRelease>.*<|<LastRelease>$1<|" Directory.Build.props; }
        commit() { git add --all && git commit --quiet --allow-empty --message "$1"; }
        if [ ! -d repository ]; then
          git init --quiet repository
          mkdir -p repository/src/Keva.Cli
          echo '<Project Sdk="Microsoft.NET.Sdk" />' > repository/src/Keva.Cli/Keva.Cli.csproj
          cd "$SOURCES"
          cp -r --parents Directory.* .gitattributes .gitignore LICENSE deploy/*.service deploy/helm scripts/release \
            scripts/lib/release-tools "$OLDPWD/repository"
          cd "$OLDPWD"
        fi
        cd repository

        """;

    private readonly TemporaryDirectory directory = new();

    /// <summary>A path in the directory that contains the repository.</summary>
    public string PathBeside(string name) => directory.Sub(name);

    /// <summary>Runs a bash script in the repository.</summary>
    public Task<ProgramResult> RunAsync(string script) => BashCommand.RunAsync(
        Preamble + script, directory.Path, new Dictionary<string, string> { ["SOURCES"] = Repository.Root }, DotnetProgram.Deadline);

    /// <summary>Runs a bash script that must succeed, and returns the lines of its output.</summary>
    public async Task<string[]> LinesOfAsync(string script)
    {
        var result = await RunAsync(script);
        Assert.True(result.ExitCode == 0, result.Output + result.Errors);
        return result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    public void Dispose() => directory.Dispose();
}
