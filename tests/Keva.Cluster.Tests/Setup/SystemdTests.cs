using Keva.Benchmarks;
using Keva.Cluster.Tests.CommandLine;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Released;
using Keva.Store.Commands;
using Keva.Tests;

namespace Keva.Cluster.Tests.Setup;

/// <summary>Runs the unit with all its restrictions. The program under test must be native or self-contained.</summary>
[Trait(Tier.Name, Tier.Systemd)]
public sealed class SystemdTests(ITestOutputHelper output) : IAsyncDisposable
{
    // The names of the archives in UPGRADES.md. Old contains the previous release, and New the program under test.
    private const string Old = "keva-1.3.0-linux-x64";
    private const string New = "keva-2.0.0-linux-x64";
    private const string Unit = "/etc/systemd/system/keva.service";
    private const string Upgrade = $"{New}/keva restart {New}.tar.gz < operate.token";

    // A FUSE mount whose server never answers. As on a dead NFS mount, each call waits until its process is killed.
    private const string HangMount = "systemd-run --property=Type=exec --property=StandardInput=file:/dev/fuse "
        + "--property=StandardOutput=file:/dev/fuse sh -c "
        + "\"mount -i -t fuse -o fd=0,rootmode=40000,user_id=0,group_id=0,allow_other hung /var/backups/keva && exec sleep infinity\"";

    private static readonly string[] Hosts = ["db1", "db2", "db3"];

    private readonly TestServers servers = new(output, FactUnderSystemdAttribute.Image);
    private readonly Dictionary<string, string> addresses = new(StringComparer.Ordinal);

    public async ValueTask DisposeAsync() => await servers.DisposeAsync();

    [FactUnderSystemd]
    public Task The_tutorial_works_under_systemd() => new TutorialStory(servers).RunAsync();

    [FactUnderSystemd]
    public async Task Three_hosts_go_from_the_previous_release_to_this_one_and_back_while_a_majority_serves_and_no_write_is_lost()
    {
        await InstallOldReleaseAsync();
        await servers.RunAsync("keva space create cache/");
        await using var witness = StartWitness("shop/", "cache/");

        await RunPageAsync("operations/UPGRADES.md", "With systemd");
        await AssertRunningAsync(await KevaProcess.VersionAsync());
        await RunPageAsync("operations/UPGRADES.md", "Going back with systemd");
        await AssertRunningAsync($"{Releases.NeighbourVersion}+{Releases.Neighbour}");
        await RunPageAsync("operations/UPGRADES.md", "With systemd");
        await AssertRunningAsync(await KevaProcess.VersionAsync());
        await servers.RunAsync("keva cluster upgrade");
        if (Releases.NeighbourCommandVersion < CommandVersions.Latest)
        {
            await AssertRefusedAsync($"{New}/keva restart {Old}.tar.gz < admin.token", 2, "command version");
        }

        output.WriteLine(await witness.StopAndCheckAsync());
        var search = "grep -rlFf admin.token /etc /opt /run /var/cache /var/lib /var/log /root";
        Assert.Equal("/root/admin.token\n", await OnAsync("db1", $"{search} || true"));
    }

    [FactUnderSystemd]
    public async Task An_upgrade_that_is_refused_changes_nothing_and_an_interrupted_one_can_be_repeated()
    {
        await InstallOldReleaseAsync();
        await servers.RunAsync($"""
            keva space create cache/
            keva token create restarts --allow operate --output operate.token
            for host in db1 db3; do scp {New}.tar.gz operate.token root@$host: && ssh root@$host tar -xzf {New}.tar.gz; done
            """);

        await OnAsync("db1", $"head -c 30000000 {New}.tar.gz >cut.tar.gz");
        await AssertRefusedAsync($"{New}/keva restart cut.tar.gz --force", 2, "cannot be unpacked");
        await AssertRefusedAsync($"{New}/keva restart {New}.tar.gz", 2, "token");
        await AssertRefusedAsync($"echo keva_wrong | {New}/keva restart {New}.tar.gz", 1, "token");

        await OnAsync("db1", $"cp {Unit} unedited && sed -i /^LimitNOFILE/s/65536/99999/ {Unit}");
        await AssertRefusedAsync(Upgrade, 2, "LimitNOFILE", $"{Unit}.d/override.conf");
        await OnAsync("db1", $"cp unedited {Unit} && mkdir {Unit}.d");
        await WriteDropInAsync("Environment=KEVA__NO__SUCH=1");
        await AssertRefusedAsync(Upgrade, 2, "KEVA__NO__SUCH");
        await WriteDropInAsync("LimitNOFILE=99999");

        await OnAsync("db3", "systemctl stop keva");
        await AssertRefusedAsync(Upgrade, 1, "db3", "--force");
        await OnAsync("db3", $"{New}/keva restart {New}.tar.gz --force");
        await WaitUntilAllMayStopAsync();

        // This is the state after the first rename: the new program under the old unit.
        await OnAsync("db1", $"cp {New}/keva /opt/keva/next && mv /opt/keva/next /opt/keva/keva && /opt/keva/keva restart < admin.token");
        await OnAsync("db1", Upgrade);
        Assert.Equal("notify\n99999\n", await OnAsync("db1", "systemctl show keva -P Type && systemctl show keva -P LimitNOFILE"));
    }

    [FactUnderSystemd]
    public async Task A_node_restarts_while_its_backup_mount_hangs()
    {
        TestArchive.Write(servers.Workstation, New);
        await InstallAsync(New, Hosts, "KEVA__BACKUP__INTERVAL=1s KEVA__BACKUP__KEEP=1");
        await WaitUntilAllMayStopAsync();
        await using var witness = StartWitness("shop/");
        await OnAsync("db1", HangMount);
        await Eventually.BecomesTrueAsync(
            async () => (await servers.LogOfAsync("db1")).Contains("the directory does not answer", StringComparison.Ordinal),
            "a backup of db1 hangs",
            pause: Eventually.ProgramPollInterval);
        var before = await OnAsync("db1", "systemctl show keva -P InvocationID");

        await RunPageAsync("operations/OPERATIONS.md", "With systemd");

        Assert.NotEqual(before, await OnAsync("db1", "systemctl show keva -P InvocationID"));
        await AssertRunningAsync(await KevaProcess.VersionAsync());
        Assert.Contains("the directory does not answer", await OnAsync("db1", "journalctl -u keva -p warning"), StringComparison.Ordinal);
        await OnAsync("db1", $"tar -xzf {New}.tar.gz");
        foreach (var example in Examples.UnderSystemd.SelectMany(Examples.Of))
        {
            await OnAsync("db1", $"{New}/{example}");
        }

        output.WriteLine(await witness.StopAndCheckAsync());
    }

    [FactUnderSystemd]
    public async Task Three_restarts_at_once_take_turns()
    {
        TestArchive.Write(servers.Workstation, New);
        await InstallAsync(New, Hosts);
        await servers.RunAsync("keva space create cache/");
        await WaitUntilAllMayStopAsync();
        await using var witness = StartWitness("shop/", "cache/");

        var printed = await servers.RunAsync(
            "for host in db1 db2 db3; do ssh root@$host '/opt/keva/keva restart < admin.token' & done; wait");

        Assert.All(Hosts, host => Assert.Contains($"{host} serves again", printed, StringComparison.Ordinal));
        output.WriteLine(await witness.StopAndCheckAsync());
    }

    [FactUnderSystemd]
    public async Task A_lone_node_needs_force_listens_when_systemd_reports_its_start_and_logs_with_priorities()
    {
        TestArchive.Write(servers.Workstation, New);
        await InstallAsync(New, ["db1"]);

        await AssertRefusedAsync("/opt/keva/keva restart < admin.token", 1, "--force");
        await OnAsync("db1", "/opt/keva/keva restart --force");
        await OnAsync("db1", $"systemctl restart keva && bash -c \": </dev/tcp/{addresses["db1"]}/3800\"");

        await OnAsync("db1", "echo KEVA__NO__SUCH=1 >/etc/keva/environment && ! systemctl restart keva && journalctl --sync");
        var errors = await OnAsync("db1", "journalctl -t keva -o cat -p err");
        var notes = (await OnAsync("db1", "journalctl -t keva -o cat -p info..info")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.StartsWith("keva: ", errors, StringComparison.Ordinal);
        Assert.Contains("KEVA__NO__SUCH", errors, StringComparison.Ordinal);
        Assert.NotEmpty(notes);
        Assert.All(notes, line => Assert.Matches(@"^[A-Za-z.]+\[\d+\] ", line));
    }

    private async Task InstallOldReleaseAsync()
    {
        var builds = new ReleasedBuilds(Repository.Root);
        var old = await builds.ForCommitAsync(Releases.Neighbour, prefersNative: true, CancellationToken.None);
        TestArchive.WriteProgram(servers.Workstation, Old, old.Program, await TestArchive.UnitOfAsync(Releases.Neighbour));
        TestArchive.Write(servers.Workstation, New);
        await InstallAsync(Old, Hosts);
        await WaitUntilAllMayStopAsync();
    }

    /// <summary>Follows the tutorial with the release's own program, and leaves the token on each host.</summary>
    private async Task InstallAsync(string release, string[] hosts, string settings = "")
    {
        foreach (var host in hosts)
        {
            addresses[host] = await servers.AddAsync(host);
            await OnAsync(host, $"mkdir /etc/keva && printf \"%s\\n\" KEVA__RAFT__ELECTION_TIMEOUT=3s {settings} >/etc/keva/environment");
        }

        await servers.RunAsync($"""
            tar -xzf {release}.tar.gz
            export PATH="$PWD/{release}:$PATH"
            keva init prod {string.Join(' ', hosts.Select(host => $"{host},{addresses[host]}"))}
            for host in {string.Join(' ', hosts)}; do
              scp -r prod/$host {release}.tar.gz root@$host:
              ssh root@$host sh $host/install.sh {release}.tar.gz
            done
            keva login prod/operator
            . prod/operator/env
            for host in {string.Join(' ', hosts)}; do scp prod/operator/admin.token root@$host:; done
            """);
    }

    private ServiceWitness StartWitness(params string[] prefixes) => new(
        new ClientSide(servers.Client) { AuthorityFile = Path.Combine(servers.Workstation, "prod/operator/ca.pem") },
        [.. addresses.Values.Select(address => $"https://{address}:3800")],
        File.ReadAllText(Path.Combine(servers.Workstation, "prod/operator/admin.token")).Trim(),
        prefixes);

    private Task WaitUntilAllMayStopAsync() => Eventually.BecomesTrueAsync(
        async () => (await servers.TryRunAsync("keva cluster status --format json | jq -e '.may_stop | length == 3'")).ExitCode == 0,
        "each node may stop",
        pause: Eventually.ProgramPollInterval);

    /// <summary>The page's loops end at the first failure, with the exit code 0. So look for errors.</summary>
    private async Task RunPageAsync(string page, string section)
    {
        var block = (await PageCodeBlock.ReadAllAsync(page)).Single(block => block.Section == section);
        var result = await servers.TryRunAsync(string.Join('\n', block.Commands.Select(command => command.Line)));
        Assert.Equal((0, ""), (result.ExitCode, result.Errors));
    }

    private async Task AssertRunningAsync(string version)
    {
        foreach (var host in Hosts)
        {
            var shown = await OnAsync(host, "/proc/$(systemctl show keva -P MainPID)/exe --version && systemctl show keva -P Type");
            Assert.Equal($"{version}\nnotify\n", shown);
            Assert.Equal("", await OnAsync(host, "journalctl -u keva -o cat | grep \"Failed with result\" || true"));
        }
    }

    private async Task AssertRefusedAsync(string command, int exitCode, params string[] words)
    {
        const string State = $"systemctl show keva -P InvocationID && ls -A /opt/keva && sha256sum /opt/keva/* {Unit}";
        var before = await OnAsync("db1", State);

        var result = await servers.TryRunAsync($"ssh root@db1 '{command}'");

        Assert.Equal(exitCode, result.ExitCode);
        Assert.All(words, word => Assert.Contains(word, result.Errors, StringComparison.Ordinal));
        Assert.Equal(before, await OnAsync("db1", State));
    }

    private Task<string> WriteDropInAsync(string line) => OnAsync("db1", $"printf \"[Service]\\n{line}\\n\" >{Unit}.d/override.conf");

    private Task<string> OnAsync(string host, string command) => servers.RunAsync($"ssh root@{host} '{command}'");
}
