using Keva.Benchmarks;
using Keva.Benchmarks.Servers;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Benchmarks;

/// <summary>The older program that the benchmark compares with, from a small repository of the test's own.</summary>
public sealed class ReleasedBuildTests : IDisposable
{
    private readonly TemporaryDirectory repository = new();

    public void Dispose() => repository.Dispose();

    [FactOnLinux]
    public async Task A_tag_for_an_older_SDK_is_built_from_the_tagged_sources_and_the_build_is_reused()
    {
        var sources = Directory.CreateDirectory(repository.Sub("src/Keva.Cli")).FullName;
        await File.WriteAllTextAsync(Path.Combine(sources, "Keva.Cli.csproj"), """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><AssemblyName>keva</AssemblyName></PropertyGroup>
            </Project>
            """);
        await File.WriteAllTextAsync(repository.Sub("global.json"), """{ "sdk": { "version": "10.0.100", "rollForward": "disable" } }""");
        var program = Path.Combine(sources, "Program.cs");
        await File.WriteAllTextAsync(program, "System.Console.Write(\"old\");");
        await CommitAsync("v1");
        await File.WriteAllTextAsync(program, "this is not C#");

        var build = await BuildAsync("v1");
        var builtAt = File.GetLastWriteTimeUtc(build.Program);
        var again = await BuildAsync("v1");
        var fallback = await BuildAsync("v1", prefersNative: true);

        Assert.Equal("keva@v1", build.SystemName);
        Assert.Equal("old", await ProgramOutput.CaptureAsync(build.Program, [], CancellationToken.None));
        Assert.Equal(build, again);
        Assert.Equal(build, fallback);
        Assert.False(build.IsNative);
        Assert.Equal(builtAt, File.GetLastWriteTimeUtc(again.Program));
        Assert.Equal(
            Path.GetDirectoryName(build.Program),
            Assert.Single(Directory.GetFileSystemEntries(repository.Sub("cache/ordinary"))));
    }

    [FactOnLinux]
    public async Task The_native_program_is_built_by_the_script_of_the_commit_and_only_on_request()
    {
        Directory.CreateDirectory(repository.Sub("src/Keva.Cli"));
        Directory.CreateDirectory(repository.Sub("scripts"));
        await File.WriteAllTextAsync(repository.Sub("src/Keva.Cli/Keva.Cli.csproj"), "");
        await File.WriteAllTextAsync(repository.Sub("scripts/publish"), """
            if ! dotnet --list-sdks | grep -q '^1\.'; then exit 1; fi
            [ "$1" = --native ] && mkdir "$2" && touch "$2"/keva
            """);
        await CommitAsync("v1");
        var hash = (await GitAsync("rev-parse", "HEAD")).Trim();
        var cached = Path.Combine(Directory.CreateDirectory(repository.Sub($"cache/ordinary/{hash}")).FullName, "keva");
        await File.WriteAllTextAsync(cached, "");

        var ordinary = await BuildAsync("v1");
        var native = await BuildAsync("v1", prefersNative: true);

        Assert.Equal(cached, ordinary.Program);
        Assert.Equal(repository.Sub($"cache/native/{hash}/keva"), native.Program);
        Assert.True(native.IsNative);
    }

    [FactOnLinux]
    public async Task An_unknown_commit_is_refused()
    {
        await GitAsync("init", "--quiet");

        var refusal = await Assert.ThrowsAsync<BenchmarkException>(() => BuildAsync("nothing"));
        Assert.Contains("git knows no commit 'nothing'", refusal.Message, StringComparison.Ordinal);
    }

    [FactOnLinux]
    public async Task Building_a_commit_fails_outside_a_git_repository()
    {
        var refusal = await Assert.ThrowsAsync<BenchmarkException>(() => BuildAsync("1a7bae7"));
        Assert.Contains("can only be taken from a git repository", refusal.Message, StringComparison.Ordinal);
    }

    private Task<KevaBuild> BuildAsync(string commit, bool prefersNative = false) =>
        new ReleasedBuilds(repository.Path, repository.Sub("cache")).ForCommitAsync(commit, prefersNative, CancellationToken.None);

    private async Task CommitAsync(string tag)
    {
        await GitAsync("init", "--quiet");
        await GitAsync("add", ".");
        await GitAsync(
            "-c", "user.name=test", "-c", "user.email=test@localhost", "-c", "commit.gpgsign=false",
            "commit", "--quiet", "--message", "Old");
        await GitAsync("tag", tag);
    }

    private Task<string> GitAsync(params string[] arguments) =>
        ProgramOutput.CaptureAsync("git", ["-C", repository.Path, .. arguments], CancellationToken.None);
}
