using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Setup;

/// <summary>Runs install.sh on a test server, with a script in place of the node.</summary>
public sealed class InstallScriptTests(ITestOutputHelper output)
{
    private const string Program = "#!/bin/sh\n[ \"$1\" = --version ] || exec sleep infinity\n";
    private const string Install = "sh db1/install.sh first.tar.gz";
    private const string State = "find /etc /opt /var db1 | sort; cat /opt/keva/keva || true";

    [FactOnHosts]
    public async Task The_script_moves_the_secrets_out_of_the_copied_folder_and_can_be_repeated()
    {
        await using var servers = await PrepareAsync();

        await RunAsync(servers, $"{Install} && {Install} && sh db1/install.sh && systemctl is-active --quiet keva");

        Assert.Equal("ca.pem db1.pem install.sh keva.service\n", await RunAsync(servers, "echo $(ls db1)"));
        Assert.Equal("ca.pem db1.key db1.pem environment keva.toml\n", await RunAsync(servers, "echo $(ls /etc/keva)"));
        Assert.Equal("LICENSE keva keva-backup-follow.service keva.service\n", await RunAsync(servers, "echo $(LC_ALL=C ls -A /opt/keva)"));
    }

    [FactOnHosts]
    public async Task The_original_folder_beside_the_operators_keeps_its_secrets()
    {
        await using var servers = await PrepareAsync();
        await servers.RunAsync("scp -r prod root@db1:");

        await RunAsync(servers, "sh prod/db1/install.sh first.tar.gz");

        Assert.Equal("ca.pem db1.key db1.pem install.sh keva.service keva.toml\n", await RunAsync(servers, "echo $(ls prod/db1)"));
    }

    [FactOnHosts]
    public async Task A_truncated_archive_changes_nothing_before_and_after_the_installation()
    {
        await using var servers = await PrepareAsync();
        await RunAsync(servers, "head -c 540 second.tar.gz >cut.tar.gz");

        await AssertRefusedAsync(servers, "sh db1/install.sh cut.tar.gz", "cannot be unpacked");
        await AssertRefusedAsync(servers, "sh db1/install.sh", "name the release's archive");
        await RunAsync(servers, Install);
        await AssertRefusedAsync(servers, "sh db1/install.sh cut.tar.gz", "cannot be unpacked");
    }

    [FactOnHosts]
    public async Task The_script_leaves_the_upgrade_of_a_running_node_to_keva_restart()
    {
        await using var servers = await PrepareAsync();
        await RunAsync(servers, Install);

        await AssertRefusedAsync(servers, "sh db1/install.sh second.tar.gz", "keva restart");
    }

    [FactOnHosts]
    public async Task The_node_can_write_to_its_backup_mount_but_not_to_the_disk_beneath()
    {
        await using var servers = await PrepareAsync();
        await RunAsync(servers, "mkdir -p /var/backups/keva && echo tmpfs /var/backups/keva tmpfs defaults 0 0 >/etc/fstab");

        await AssertRefusedAsync(servers, Install, "not mounted");
        await RunAsync(servers, $"mount /var/backups/keva && {Install}");

        const string Owner = "stat -c %U /var/backups/keva";
        Assert.Equal("keva\nroot\n", await RunAsync(servers, $"{Owner} && umount --lazy /var/backups/keva && {Owner}"));
    }

    private static Task<string> RunAsync(TestServers servers, string command) => servers.RunAsync($"ssh root@db1 '{command}'");

    private static async Task AssertRefusedAsync(TestServers servers, string command, string reason)
    {
        var before = await RunAsync(servers, State);

        var result = await servers.TryRunAsync($"ssh root@db1 '{command}'");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(reason, result.Errors, StringComparison.Ordinal);
        Assert.Equal(before, await RunAsync(servers, State));
    }

    private async Task<TestServers> PrepareAsync()
    {
        var servers = new TestServers(output);
        var address = await servers.AddAsync("db1");
        TestArchive.WriteScript(servers.Workstation, "first", Program, TestArchive.TodaysUnit);
        TestArchive.WriteScript(servers.Workstation, "second", Program + "# another release\n", TestArchive.TodaysUnit);
        await servers.RunAsync($"""
            '{KevaProcess.ProgramPath}' init prod db1,{address}
            scp -r prod/db1 *.tar.gz root@db1:
            ssh root@db1 touch /etc/keva/environment
            """);
        return servers;
    }
}
