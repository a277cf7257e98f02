using System.Formats.Tar;
using System.Text.RegularExpressions;
using Keva.Benchmarks.Servers;

namespace Keva.Benchmarks;

/// <summary>Builds the <c>keva</c> program of a commit, to measure or test it beside today's program. Each commit is built once.</summary>
/// <param name="repository">A directory in the repository that contains the commits.</param>
/// <param name="cache">Where the builds stay, under their commits' hashes. By default, all of the user's checkouts share them.</param>
internal sealed partial class ReleasedBuilds(string repository, string? cache = null)
{
    private const string Project = "src/Keva.Cli/Keva.Cli.csproj";
    private const string PublishScript = "scripts/publish";
    private const string NativeOption = "--native";
    private const int ShownDigits = 7;

    // Several tests may want the same build at once.
    private static readonly SemaphoreSlim OneBuild = new(1);

    private delegate Task Publisher(string sources, string output, CancellationToken cancellation);

    [GeneratedRegex(@"--list-sdks \| grep -q '[^']*'", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex SdkCheck { get; }

    // scripts/lib/static-sqlite uses the same directory.
    private static string UserCache => Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } caches
            ? caches
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
        "keva");

    /// <param name="commit">Anything that git accepts as a commit.</param>
    /// <param name="prefersNative">Whether to build the native program, if the commit has one. That takes several minutes.</param>
    /// <exception cref="BenchmarkException">There is no git, there is no such commit, or the commit cannot be built.</exception>
    public async Task<KevaBuild> ForCommitAsync(string commit, bool prefersNative, CancellationToken cancellation)
    {
        var root = await RootOfAsync(repository, commit, cancellation);
        var found = await ProgramOutput.RunAsync(
            "git", ["-C", root, "rev-parse", "--verify", "--quiet", "--end-of-options", commit + "^{commit}"], cancellation);
        if (found.ExitCode != 0)
        {
            throw new BenchmarkException(
                $"git knows no commit '{commit}' in {root}. If the commit is in another repository, fetch it first");
        }

        var hash = found.Output.Trim();
        var isNative = prefersNative && await HasNativeProgramAsync(root, hash, cancellation);
        var builds = Path.Combine(cache ?? UserCache, isNative ? "native" : "ordinary");
        var build = new KevaBuild(NameOf(commit, hash), Path.Combine(builds, hash, KevaBuild.Name)) { Commit = hash };
        await OneBuild.WaitAsync(cancellation);
        try
        {
            if (!File.Exists(build.Program))
            {
                Console.Error.WriteLine($"Building {build.SystemName} ...");
                await MakeAsync(root, hash, Path.Combine(builds, hash), isNative ? PublishNativeAsync : PublishOrdinaryAsync, cancellation);
            }
        }
        finally
        {
            OneBuild.Release();
        }

        return build;
    }

    /// <summary>Returns a directory with the assemblies of a commit's package, such as Keva.Client, and of its dependencies.</summary>
    public async Task<string> PackageOfAsync(string package, string hash, CancellationToken cancellation)
    {
        var directory = Path.Combine(cache ?? UserCache, package, hash);
        if (!Directory.Exists(directory))
        {
            Console.Error.WriteLine($"Building {package} of {hash[..ShownDigits]} ...");
            await MakeAsync(await RootOfAsync(repository, hash, cancellation), hash, directory, PublishPackageAsync, cancellation);
        }

        return directory;

        Task PublishPackageAsync(string sources, string output, CancellationToken stop) =>
            PublishAsync(sources, [Path.Combine(sources, "src", package), "-o", output], stop);
    }

    private static string NameOf(string commit, string hash) =>
        $"{KevaBuild.Name}@{(hash.StartsWith(commit, StringComparison.OrdinalIgnoreCase) ? hash[..ShownDigits] : commit)}";

    private static async Task<bool> HasNativeProgramAsync(string root, string hash, CancellationToken cancellation)
    {
        var script = await ProgramOutput.RunAsync("git", ["-C", root, "show", $"{hash}:{PublishScript}"], cancellation);
        return script.Output.Contains(NativeOption, StringComparison.Ordinal);
    }

    private static async Task<string> RootOfAsync(string directory, string commit, CancellationToken cancellation)
    {
        var root = await ProgramOutput.RunAsync("git", ["-C", directory, "rev-parse", "--show-toplevel"], cancellation);
        return root.ExitCode == 0
            ? root.Output.Trim()
            : throw new BenchmarkException(
                $"'{commit}' can only be taken from a git repository, but {directory} is not in one: {root.Errors.Trim()}");
    }

    /// <summary>
    /// Builds the program in a temporary directory and renames that at the end. So an interrupted build is never
    /// mistaken for a complete one.
    /// </summary>
    private static async Task MakeAsync(string root, string hash, string directory, Publisher publish, CancellationToken cancellation)
    {
        var sources = $"{directory}-{Guid.NewGuid():n}";
        Directory.CreateDirectory(sources);
        try
        {
            var archive = Path.Combine(sources, "sources.tar");
            await ProgramOutput.CaptureAsync("git", ["-C", root, "archive", "--format=tar", $"--output={archive}", hash], cancellation);
            await TarFile.ExtractToDirectoryAsync(archive, sources, overwriteFiles: false, cancellation);
            if (!File.Exists(Path.Combine(sources, Project)))
            {
                throw new BenchmarkException($"commit {hash} has no {Project}, so there is nothing to measure");
            }

            await AllowTodaysSdkAsync(sources, cancellation);
            var program = Path.Combine(sources, "published");
            await publish(sources, program, cancellation);
            Directory.Move(program, directory);
        }
        catch (IOException) when (Directory.Exists(directory))
        {
            // Another checkout has built the same commit meanwhile.
        }
        finally
        {
            Directory.Delete(sources, recursive: true);
        }
    }

    /// <summary>An older commit asks for the SDK of its time. A later SDK builds it, too, and still for the .NET of that time.</summary>
    private static async Task AllowTodaysSdkAsync(string sources, CancellationToken cancellation)
    {
        File.Delete(Path.Combine(sources, "global.json"));
        var script = Path.Combine(sources, PublishScript);
        if (File.Exists(script))
        {
            var text = await File.ReadAllTextAsync(script, cancellation);
            await File.WriteAllTextAsync(script, SdkCheck.Replace(text, "--list-sdks"), cancellation);
        }
    }

    // The script passes no options on, so the environment tells MSBuild to leave no process running.
    private static Task<string> PublishNativeAsync(string sources, string program, CancellationToken cancellation) =>
        ProgramOutput.CaptureAsync(
            "env",
            [
                "MSBUILDDISABLENODEREUSE=1", "UseSharedCompilation=false", "RunAnalyzers=false",
                "bash", Path.Combine(sources, PublishScript), NativeOption, program,
            ],
            cancellation);

    // If the machine lacks the commit's runtime, the program runs on a later one.
    private static Task<string> PublishOrdinaryAsync(string sources, string program, CancellationToken cancellation) =>
        PublishAsync(sources, [Path.Combine(sources, Project), "-p:AheadOfTime=true", "-p:RollForward=Major", "-o", program], cancellation);

    private static Task<string> PublishAsync(string sources, string[] arguments, CancellationToken cancellation)
    {
        // Ignore warnings, because a later SDK may report new ones. Leave no process of the build running, because
        // it would disturb the measurement. Tests measure nothing meanwhile, so they share the warm compiler of scripts/test.
        var servers = Environment.GetEnvironmentVariable("KEVA_SHARE_COMPILER") is "1" ? "-nodeReuse:false" : "--disable-build-servers";
        return ProgramOutput.CaptureAsync(
            "dotnet",
            [
                "publish", .. arguments, "-c", "Release", "--nologo", "-v", "quiet", servers,
                "-p:TreatWarningsAsErrors=false", "-p:RunAnalyzers=false", "--artifacts-path", Path.Combine(sources, "built"),
            ],
            cancellation);
    }
}
