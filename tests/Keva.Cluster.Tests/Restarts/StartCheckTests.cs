using System.Runtime.CompilerServices;
using Keva.Cli.Commands.Restarts;
using Keva.Cli.Printing;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Setup;

namespace Keva.Cluster.Tests.Restarts;

/// <summary>The service's user is <c>nobody</c>. A script stands in for the program, which that user may be unable to reach.</summary>
public sealed class StartCheckTests : IDisposable
{
    // Gets the arguments "config show --config-file FILE".
    private const string Script = "#!/bin/sh\ntext=$(cat \"$4\")\n";

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [FactAsRoot]
    public async Task Each_file_that_only_root_can_use_is_named()
    {
        await InstallAsync();
        await CheckAsync();

        string[] files = ["keva", "keva.toml", "certs/host1.key", "certs/host1.pem", "certs/ca.pem", "data/node.json", "data/journal.db"];
        foreach (var file in files.Append("data"))
        {
            await RunAsync($"chown root: {file} && chmod 700 {file}");
            await AssertRefusedAsync(directory.Sub(file));
            await RunAsync($"chown nobody: {file}");
        }

        await RunAsync("chown root: certs && chmod 700 certs");
        await AssertRefusedAsync(directory.Sub("certs"));
    }

    [FactAsRoot]
    public async Task The_groups_of_the_service_count_and_those_of_root_do_not()
    {
        await InstallAsync();

        await RunAsync("chown root:root certs/host1.key && chmod 640 certs/host1.key");
        await AssertRefusedAsync("host1.key");

        await RunAsync("chgrp daemon certs/host1.key");
        await CheckAsync("Group=daemon");
        await CheckAsync("SupplementaryGroups=bin daemon");
        await AssertRefusedAsync("no-such-group", "SupplementaryGroups=no-such-group");
    }

    [FactAsRoot]
    public async Task A_hidden_or_damaged_file_is_refused_and_a_stray_file_is_not()
    {
        await InstallAsync();

        await RunAsync("install -m 600 /dev/null data/notes && install -d -m 700 data/lost+found");
        await CheckAsync();
        await AssertRefusedAsync("PrivateTmp", "PrivateTmp=yes");

        await RunAsync("echo damaged >certs/host1.key");
        await AssertRefusedAsync("host1.key");
    }

    [FactAsRoot]
    public async Task The_user_can_run_the_program_of_an_archive()
    {
        await InstallAsync();
        var archive = TestArchive.WriteScript(directory.Path, "new", "#!/bin/sh\n", TestArchive.TodaysUnit);

        using var release = await StagedRelease.UnpackAsync(archive, directory.Path, CancellationToken.None);

        await StartCheck.RunAsync(Describe(), release.Program, CancellationToken.None);
    }

    [FactAsRoot]
    public async Task A_time_without_a_unit_is_found_before_the_node_stops()
    {
        var file = directory.WriteFile("keva.toml", "[[node]]\nidentity='host1'\naddress='127.0.0.1'\nkeva_port=3700\nuser_port=3800\n");
        var shown = $"ExecStart={{ path=keva ; argv[]=keva start --config-file {file} --node-identity host1 ; pid=0 }}\n"
            + "FragmentPath=keva.service\nEnvironment=KEVA__BACKUP__INTERVAL=3600";

        var refusal = await Assert.ThrowsAsync<InputException>(
            () => StartCheck.RunAsync(ServiceDescription.Parse(shown, _ => null), KevaProcess.ProgramPath, CancellationToken.None));

        Assert.Contains("needs a unit", refusal.Message, StringComparison.Ordinal);
    }

    private async Task InstallAsync()
    {
        directory.WriteFile("keva.toml", "[[node]]\nidentity='host1'\naddress='127.0.0.1'\nkeva_port=3700\nuser_port=3800\n\n");
        await RunAsync("keva cert create certs --config-file keva.toml && cat certs/security.toml >>keva.toml");
        directory.WriteFile("keva", Script);
        await RunAsync("mkdir data && touch data/node.json data/journal.db && chmod 755 . keva && chown -R nobody: .");
    }

    private async Task RunAsync(string command)
    {
        var result = await BashCommand.RunAsync(command, directory.Path, new Dictionary<string, string>(StringComparer.Ordinal));
        Assert.True(result.ExitCode == 0, result.Errors);
    }

    private ServiceDescription Describe(string property = "")
    {
        var options = $"--config-file {directory.Sub("keva.toml")} --node-identity host1 --working-directory {directory.Sub("data")}";
        var shown = $"ExecStart={{ path=keva ; argv[]=keva start {options} ; pid=0 }}\nFragmentPath=keva.service\nUser=nobody\n{property}";
        return ServiceDescription.Parse(shown, _ => null);
    }

    private Task CheckAsync(string property = "") => StartCheck.RunAsync(Describe(property), directory.Sub("keva"), CancellationToken.None);

    private async Task AssertRefusedAsync(string named, string property = "")
    {
        var refusal = await Assert.ThrowsAsync<InputException>(() => CheckAsync(property));
        Assert.Contains(named, refusal.Message, StringComparison.Ordinal);
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class FactAsRootAttribute : FactAttribute
    {
        public FactAsRootAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
            : base(file, line)
        {
            if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
            {
                Skip = "needs root on Linux";
            }
        }
    }
}
