using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>Runs <c>dotnet</c> on the existing build output, without compiling.</summary>
internal static class DotnetProgram
{
    /// <summary>How long a run of <c>dotnet</c> may take. It shares the processors with the clusters of other tests.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    /// <summary>The build configuration of the tests: release or debug.</summary>
    private static readonly string Configuration = Path.GetFileName(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory));

    public static async Task RunAsync(string arguments, string output)
    {
        var result = await BashCommand.RunAsync(
            $"dotnet {arguments} -c {Configuration} --no-build -nodeReuse:false --nologo -v quiet -o '{output}'",
            Repository.Root,
            new Dictionary<string, string>(),
            Deadline);
        Assert.True(result.ExitCode == 0, result.Output + result.Errors);
    }
}
