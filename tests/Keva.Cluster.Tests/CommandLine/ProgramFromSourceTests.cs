using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary><c>scripts/keva</c> in a clone of its own, with a fake 'dotnet' that only prints build output.</summary>
public sealed class ProgramFromSourceTests : IDisposable
{
    private const string Compiler = """
        #!/usr/bin/env bash
        if [ "$1" = --list-sdks ]; then echo '11.0.100 [/sdk]'; exit; fi
        while [ -f slow ] && ! grep -q 'packages\.\.' screen; do sleep 0.1; done
        echo '  Keva.Raft -> /clone/Keva.Raft.dll'
        if [ -f broken ]; then echo 'error CS1002: ; expected'; exit 1; fi
        echo '  Keva.Cli -> /clone/keva.dll'
        while [ "$1" != --artifacts-path ]; do shift; done
        mkdir -p "$2/bin/Keva.Cli/release"
        printf '#!/bin/sh\necho "$@"' > "$2/bin/Keva.Cli/release/keva"
        chmod +x "$2/bin/Keva.Cli/release/keva"
        """;

    private readonly TemporaryDirectory clone = new();

    public ProgramFromSourceTests()
    {
        foreach (var name in new[] { "scripts", "src", "hocon", "sdk" })
        {
            Directory.CreateDirectory(clone.Sub(name));
        }

        foreach (var name in new[] { "Directory.Build.props", ".editorconfig", "src/Program.cs", "src/BannedSymbols.Pure.txt" })
        {
            clone.WriteFile(name, "");
        }

        File.Copy(Repository.PathOf("scripts", "keva"), clone.Sub("scripts/keva"));
        clone.WriteFile("sdk/dotnet", Compiler);
    }

    public void Dispose() => clone.Dispose();

    [FactOnLinux]
    public async Task The_script_lists_each_built_project_and_rebuilds_only_after_a_change()
    {
        var first = await RunAsync("kv get 'a  b'");
        Assert.Equal((0, "kv get a  b\n"), (first.ExitCode, first.Output));
        Assert.EndsWith(": packages, KevaRaft, KevaCli", WithoutDots(Assert.Single(first.ErrorLines)), StringComparison.Ordinal);

        Assert.Empty((await RunAsync("kv")).Errors);

        File.SetLastWriteTimeUtc(clone.Sub("src/Program.cs"), DateTime.UtcNow.AddMinutes(1));
        Assert.NotEmpty((await RunAsync("kv")).Errors);
    }

    [FactOnLinux]
    public async Task The_script_rebuilds_after_a_change_to_the_embedded_unit()
    {
        Directory.CreateDirectory(clone.Sub("deploy"));
        clone.WriteFile("deploy/keva.service", "");
        await RunAsync("kv");
        Assert.Empty((await RunAsync("kv")).Errors);

        File.SetLastWriteTimeUtc(clone.Sub("deploy/keva.service"), DateTime.UtcNow.AddMinutes(1));
        Assert.Contains("Building Keva", (await RunAsync("kv")).Errors, StringComparison.Ordinal);
    }

    [FactOnLinux]
    public async Task The_script_shows_progress_during_a_slow_build()
    {
        clone.WriteFile("slow", "");
        var result = await RunAsync("kv 2>screen");
        Assert.Equal((0, "kv\n"), (result.ExitCode, result.Output));
        Assert.EndsWith("KevaCli\n", WithoutDots(await File.ReadAllTextAsync(clone.Sub("screen"))), StringComparison.Ordinal);
    }

    [FactOnLinux]
    public async Task The_script_prints_the_compiler_errors_of_a_failed_build()
    {
        clone.WriteFile("broken", "");
        var result = await RunAsync("kv");
        Assert.Equal(1, result.ExitCode);
        Assert.Contains("error CS1002", result.Errors, StringComparison.Ordinal);
        Assert.Empty(result.Output);
    }

    /// <summary>The script prints one dot per second of build time.</summary>
    private static string WithoutDots(string text) => text.Replace(".", "", StringComparison.Ordinal);

    private Task<ProgramResult> RunAsync(string arguments) =>
        BashCommand.RunAsync(
            $"chmod +x sdk/dotnet; PATH=\"$PWD/sdk:$PATH\" scripts/keva {arguments}", clone.Path, new Dictionary<string, string>());
}
