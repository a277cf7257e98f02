using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>The comparison of the native compiler's warnings with the reviewed list.</summary>
public sealed class CompilerWarningTests : IDisposable
{
    private const string Reviewed = "# Why the next line does no harm.\nIL2057 Akka.Settings.Load\n";
    private const string Known = "/_/Settings.cs(12): Trim analysis warning IL2057: Akka.Settings.Load(String): Unrecognized. [a.csproj]";

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [FactOnLinux]
    public async Task A_reviewed_warning_passes() => Assert.Equal(0, (await CompareAsync(Known)).ExitCode);

    [FactOnLinux]
    public async Task A_warning_fails_the_check_unless_its_code_and_member_were_reviewed()
    {
        var result = await CompareAsync(
            Known,
            "ILC : AOT analysis warning IL3050: Akka.Settings.Load(String): Needs dynamic code. [a.csproj]",
            "ILC : Trim analysis warning IL2057: Akka.Settings.Save(String): Unrecognized. [a.csproj]",
            "ILC : warning IL2104: Assembly 'Other' produced trim warnings [a.csproj]");

        Assert.Equal(1, result.ExitCode);
        Assert.Equal(
            ["IL3050 Akka.Settings.Load", "IL2057 Akka.Settings.Save", "IL2104 Assembly 'Other' produced trim warnings [a.csproj]"],
            result.Output.Split('\n').Where(line => line.StartsWith("IL", StringComparison.Ordinal)));
    }

    private Task<ProgramResult> CompareAsync(params string[] log)
    {
        directory.WriteFile("reviewed", Reviewed);
        directory.WriteFile("log", string.Join('\n', log));
        return BashCommand.RunAsync(
            $"awk -f '{Repository.PathOf("scripts", "lib", "new-warnings.awk")}' reviewed log",
            directory.Path,
            new Dictionary<string, string>());
    }
}
