using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Keva.Api;
using Keva.Cluster.Tests.CommandLine;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Setup;

/// <summary>Runs every block of the tutorial. Only the addresses, the election timeout and the schedule of backups differ.</summary>
internal sealed class TutorialStory(TestServers servers)
{
    private const string Release = "keva-1.3.0-linux-x64";
    private const string Settings = "KEVA__BACKUP__INTERVAL=1s KEVA__BACKUP__KEEP=1 KEVA__RAFT__ELECTION_TIMEOUT=3s";
    private const string Greeting = "3800/v1/storage/key/shop/greeting";
    private const string NewToken = """{"name":"second","allow":["admin"]}""";

    private static readonly string[] Founders = ["db1", "db2", "db3"];

    private static readonly (string Target, string? Body)[] Guarded =
    [
        (Greeting, null), (Greeting + "?consistency=stale", null), ("3800/metrics", null), ("3800/v1/cluster", null),
        ("3800/v1/dashboard", null), ("3800/v1/backup", null), ("3800/v1/tokens", NewToken), ("2379/v3/kv/range", """{"key":"YQ=="}"""),
    ];

    private readonly Dictionary<string, string> addresses = new(StringComparer.Ordinal);
    private Queue<PageCodeBlock> blocks = new();

    public async Task RunAsync()
    {
        blocks = new(await PageCodeBlock.ReadAllAsync("getting-started/TUTORIAL.md"));
        TestArchive.Write(servers.Workstation, Release);
        foreach (var name in Founders.Append("db4").Append("vault"))
        {
            addresses[name] = await servers.AddAsync(name);
            await servers.RunAsync($"printf '%s\\n' {Settings} | ssh root@{name} 'mkdir -p /etc/keva && cat >/etc/keva/environment'");
        }

        await RunNextAsync("keva init");
        var secret = SecretIn("prod/operator/bootstrap-secret");
        await Task.WhenAll(AssertClosedFromTheStartAsync(), RunNextAsync("install.sh"));
        await RunNextAsync(Assert.Single(Examples.InTutorial.SelectMany(Examples.Of)));
        await WaitForAccessAsync("prod/operator/admin.token", "3800/v1/tokens");
        await RunNextAsync("keva kv set");
        await WaitForAccessAsync("shop.token", Greeting);
        Assert.Equal("hello", await RunNextAsync("curl"));
        await WaitForSuccessAsync(Next("keva cluster status"));
        await RunNextAsync("--allow metrics");
        await WaitForAccessAsync("prod/operator/metrics.token", "3800/metrics");
        await Eventually.BecomesTrueAsync(SavesChangesAsync, "db1 saves changes");
        await RunNextAsync("keva-backup-follow");
        await WaitForSuccessAsync("keva cluster status | grep 's old on '");

        await LoseAllDataAsync();
        await RestoreAsync();
        Assert.Equal(401, (await AskAsync("db1", "3800/v1/tokens", secret, NewToken)).Status);

        await RunNextAsync("--add");
        await WaitForVotersAsync("db4", 4);
        Assert.Empty(blocks);
    }

    private async Task<bool> SavesChangesAsync() => (await AskAsync("db1", "3800/metrics", SecretIn("prod/operator/metrics.token")))
        .Body.Contains("\nkeva_backup_changes_age_seconds", StringComparison.Ordinal);

    private async Task LoseAllDataAsync()
    {
        await WaitForTwoBackupsAsync();
        await OnFoundersAsync("systemctl kill --signal KILL keva && systemctl stop keva && rm -r /var/lib/keva");
        await OnFoundersAsync("systemctl start keva");
        foreach (var name in Founders)
        {
            await Eventually.BecomesTrueAsync(
                async () => (await servers.LogOfAsync(name)).Contains("'keva restore'", StringComparison.Ordinal),
                $"{name} waits beside its backups",
                3 * Eventually.Deadline,
                Eventually.ProgramPollInterval);
            Assert.Equal(503, (await AskAsync(name, Greeting, SecretIn("shop.token"))).Status);
        }
    }

    private async Task RestoreAsync()
    {
        await RunNextAsync("systemctl stop");
        await RunNextAsync("--until latest");
        await servers.RunAsync("for file in backups/keva/db1-*.backup; do keva backup check $file; done");
        await RunNextAsync("keva restore");
        await RunNextAsync("systemctl start");
        await WaitForVotersAsync("db1", 3);
        await WaitForAccessAsync("shop.token", Greeting);
        Assert.StartsWith("hello", await RunNextAsync("keva kv get"), StringComparison.Ordinal);
    }

    /// <summary>Asks each node from before its start until it answers 401. Until then, it may only be unavailable.</summary>
    private Task AssertClosedFromTheStartAsync() => Task.WhenAll(
        from name in Founders
        from request in Guarded
        select Eventually.BecomesTrueAsync(
            async () =>
            {
                var (status, body) = await AskAsync(name, request.Target, token: null, request.Body);
                var isRefused = status == 401 || body.Contains("etcdserver: user name is empty", StringComparison.Ordinal);
                Assert.True(isRefused || status == 503, $"{name}:{request.Target} answers {status}: {body}");
                return isRefused;
            },
            $"{name}:{request.Target} asks for a token",
            3 * Eventually.Deadline,
            Eventually.ProgramPollInterval));

    // The first backup may have begun before this call.
    private async Task WaitForTwoBackupsAsync()
    {
        var before = await CountAsync();
        await Eventually.BecomesTrueAsync(
            async () => await CountAsync() >= before + 2,
            "db1 has written two backups",
            3 * Eventually.Deadline,
            Eventually.ProgramPollInterval);

        async Task<int> CountAsync() => (await servers.LogOfAsync("db1")).AsSpan().Count("Wrote the backup");
    }

    private Task WaitForAccessAsync(string tokenFile, string target) => Task.WhenAll(Founders.Select(name => Eventually.BecomesTrueAsync(
        async () => (await AskAsync(name, target, SecretIn(tokenFile))).Status == 200, $"{name} accepts {tokenFile}")));

    private Task WaitForVotersAsync(string name, int count) => Eventually.BecomesTrueAsync(
        async () =>
        {
            var (status, body) = await AskAsync(name, "3800/v1/cluster", SecretIn("prod/operator/admin.token"));
            return status == 200
                && JsonSerializer.Deserialize(body, ApiJson.Default.ClusterModel)!.Members.Count(member => member.IsVoter) == count;
        },
        $"{name} knows {count} voters",
        3 * Eventually.Deadline,
        Eventually.ProgramPollInterval);

    private Task WaitForSuccessAsync(string script) => Eventually.BecomesTrueAsync(
        async () => (await servers.TryRunAsync(script)).ExitCode == 0, $"'{script}' succeeds", pause: Eventually.ProgramPollInterval);

    private async Task<(int Status, string Body)> AskAsync(string name, string target, string? token, string? body = null)
    {
        var side = new ClientSide(servers.Client) { AuthorityFile = Path.Combine(servers.Workstation, "prod/operator/ca.pem") };
        using var client = new HttpClient(side.CreateHandler());
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, $"https://{addresses[name]}:{target}");
        request.Headers.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await client.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private Task<string> OnFoundersAsync(string command) =>
        servers.RunAsync(string.Join('\n', Founders.Select(name => $"ssh root@{name} '{command}'")));

    private Task<string> RunNextAsync(string expected) => servers.RunAsync(Next(expected));

    private string Next(string expected)
    {
        var script = string.Join('\n', blocks.Dequeue().Commands.Select(command => command.Line));
        Assert.Contains(expected, script, StringComparison.Ordinal);
        return script.Replace("10.0.0.", addresses["db1"][..^1], StringComparison.Ordinal);
    }

    private string SecretIn(string file) => File.ReadAllText(Path.Combine(servers.Workstation, file)).Trim();
}
