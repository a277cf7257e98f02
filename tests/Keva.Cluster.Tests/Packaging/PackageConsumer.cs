using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>Builds a program from the packages alone, as a user without this repository would.</summary>
internal static class PackageConsumer
{
    /// <param name="packed">The packages.</param>
    /// <param name="directory">Where the program is.</param>
    /// <param name="project">Its folder there.</param>
    /// <param name="output">The output folder, in the same directory; null for its usual place.</param>
    public static async Task BuildAsync(PackedPackages packed, TemporaryDirectory directory, string project, string? output = null)
    {
        // A fallback folder serves only exact versions. A source also serves a later version, if a lock file has chosen that one.
        var others = $"<clear /><add key='others' value='{PackagesOfOthers(directory)}' />";
        directory.WriteFile("nuget.config", packed.OnlySource.Replace("<clear />", others, StringComparison.Ordinal));
        await RunAsync("build" + (output is null ? "" : $" -o '{directory.Sub(output)}'"), directory, project);
    }

    /// <summary>Also uses this machine's package sources, for the runtime. Returns the warnings.</summary>
    public static Task<string> PublishTrimmedAsync(PackedPackages packed, TemporaryDirectory directory, string project, string output)
    {
        directory.WriteFile("nuget.config", packed.OnlySource.Replace("<clear />", "", StringComparison.Ordinal));
        return RunAsync($"publish -p:PublishTrimmed=true -p:TrimmerSingleWarn=false -o '{directory.Sub(output)}'", directory, project);
    }

    private static async Task<string> RunAsync(string command, TemporaryDirectory directory, string project)
    {
        var built = await BashCommand.RunAsync(
            $"dotnet {command} -nodeReuse:false --nologo -v quiet",
            directory.Sub(project),
            new Dictionary<string, string>
            {
                ["NUGET_PACKAGES"] = directory.Sub("unpacked"),
                ["NUGET_FALLBACK_PACKAGES"] = PackagesOfOthers(directory),
            },
            DotnetProgram.Deadline);
        Assert.True(built.ExitCode == 0, built.Output + built.Errors);
        return built.Output;
    }

    /// <summary>
    /// Reuses the third-party packages restored for the build under test. Leaves out cached Keva packages, which may be from an older
    /// build.
    /// </summary>
    private static string PackagesOfOthers(TemporaryDirectory directory)
    {
        var others = directory.Sub("others");
        if (!Directory.Exists(others))
        {
            Directory.CreateDirectory(others);
            foreach (var package in Directory.GetDirectories(Unpacked())
                .Where(path => !Path.GetFileName(path).StartsWith("keva", StringComparison.Ordinal)))
            {
                Directory.CreateSymbolicLink(Path.Combine(others, Path.GetFileName(package)), package);
            }
        }

        return others;
    }

    private static string Unpacked() => Environment.GetEnvironmentVariable("NUGET_PACKAGES") is { Length: > 0 } set
        ? set
        : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
}
