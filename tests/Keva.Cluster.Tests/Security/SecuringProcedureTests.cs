using System.Diagnostics;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Keva.Client;
using Keva.Cluster.Tests.CommandLine;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Security;

/// <summary>The procedure in docs/operations/SECURITY.md for securing a cluster that is in use.</summary>
public sealed class SecuringProcedureTests(ITestOutputHelper output)
{
    private static readonly TimeSpan MaxOperation = TimeSpan.FromSeconds(15);

    [FactOnLinux]
    public async Task A_live_cluster_migrates_to_TLS_and_tokens_without_a_client_error()
    {
        var began = Stopwatch.GetTimestamp();
        await using var cluster = await ClusterUnderTest.StartAsync(output, name: "orders");
        var directory = cluster.DirectoryPath;
        var rounds = await StepsOfAsync("TLS for a running cluster");
        Assert.Equal(3, rounds.Length);
        await RunAsync(rounds[0], directory, []);
        var ca = Path.Combine(directory, "certs", "ca.pem");
        var environment = new Dictionary<string, string> { ["KEVA_ADDRESS"] = AddressesOf(cluster, "https")[0], ["KEVA_CA"] = ca };
        using var http = ClientTrusting(ca);
        await using var dotnet = new DotnetApplication(AddressesOf(cluster, "http"), ca);
        await using var scripts = new Scripts(AddressesOf(cluster, "http"), ca);
        ApplicationLoad[] applications = [.. dotnet.Parts, .. scripts.Parts];

        await RestartAllAsync(isLast: false);
        await dotnet.RestartAsync(AddressesOf(cluster, "https"));
        await RunAsync(rounds[1], directory, []);
        await RestartAllAsync(isLast: false);
        await scripts.RestartAsync(AddressesOf(cluster, "https"));
        await RunAsync(rounds[2], directory, []);
        await RestartAllAsync(isLast: true);

        async Task RestartAllAsync(bool isLast)
        {
            foreach (var node in cluster.Nodes)
            {
                Assert.Equal(0, (await node.StopAsync()).ExitCode);
                node.Start();
                await Eventually.BecomesTrueAsync(() => ServesWithAllOthersAsync(http, node), $"{node.Name} serves again");
            }

            var status = await RunAsync("keva cluster status", directory, environment);
            Assert.Equal(!isLast, status.Contains("all nodes are ready for the next step", StringComparison.Ordinal));
        }

        output.WriteLine($"TLS after {Stopwatch.GetElapsedTime(began).TotalSeconds:f1} s");
        var steps = await StepsOfAsync("Tokens for a running cluster");
        Assert.Equal(4, steps.Length);
        await RunAsync(steps[0], directory, environment);
        await Task.WhenAll(applications.Select(application => application.WaitForMoreAsync(count: 2)));

        await RunAsync(steps[1], directory, environment);
        var token = (await File.ReadAllTextAsync(Path.Combine(directory, "shop.token"))).Trim();
        await dotnet.RestartAsync(AddressesOf(cluster, "https"), token);
        await Eventually.BecomesTrueAsync(
            async () =>
                (await RunAsync(steps[2], directory, environment)).Contains("came to this node from 127.0.0.1 (", StringComparison.Ordinal),
            "the status says who still comes without a token",
            pause: Eventually.ProgramPollInterval);
        await scripts.RestartAsync(AddressesOf(cluster, "https"), token);

        await RunAsync(steps[3], directory, environment);
        await Task.WhenAll(applications.Select(application => application.WaitForMoreAsync(count: 2)));
        var errors = applications.SelectMany(application => application.Errors).ToArray();
        Assert.True(errors.Length == 0, string.Join('\n', errors));
        using var outsider = await http.GetAsync(new Uri($"{AddressesOf(cluster, "https")[0]}/v1/storage/key/shop/x"));
        Assert.Equal(HttpStatusCode.Unauthorized, outsider.StatusCode);
        output.WriteLine($"tokens after {Stopwatch.GetElapsedTime(began).TotalSeconds:f1} s");
    }

    private static string[] AddressesOf(ClusterUnderTest cluster, string scheme) =>
        [.. cluster.Nodes.Select(node => $"{scheme}://127.0.0.1:{node.UserPort}")];

    /// <summary>The commands of the section's numbered steps, one for each.</summary>
    private static async Task<string[]> StepsOfAsync(string section) =>
        [.. (await PageCodeBlock.ReadAllAsync("operations/SECURITY.md"))
            .Where(block => block.Section == section)
            .Select(block => block.Commands.Single().Line)];

    private static async Task<string> RunAsync(string command, string directory, Dictionary<string, string> environment)
    {
        var result = await BashCommand.RunAsync(command, directory, environment);
        Assert.True(result.ExitCode == 0, $"$ {command}\n{result.Errors}");
        return result.Output;
    }

    private static async Task<bool> ServesWithAllOthersAsync(HttpClient http, NodeUnderTest node)
    {
        using var json = JsonDocument.Parse(await http.GetStringAsync(new Uri($"https://127.0.0.1:{node.UserPort}/v1/cluster")));
        return json.RootElement.GetProperty("ready").GetBoolean()
            && json.RootElement.GetProperty("members").EnumerateArray().All(member => member.GetProperty("status").GetString() == "up");
    }

    private static HttpClient ClientTrusting(string ca)
    {
        var handler = new SocketsHttpHandler { UseProxy = false };
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPemFile(ca);
        handler.SslOptions.CertificateChainPolicy = policy;
        return new HttpClient(handler) { Timeout = MaxOperation };
    }

    /// <summary>Writes, reads, locks and watches with <c>Keva.Client</c>.</summary>
    private sealed class DotnetApplication : IAsyncDisposable
    {
        private readonly string ca;
        private KevaClient keva;
        private int orders;

        public DotnetApplication(string[] addresses, string ca)
        {
            this.ca = ca;
            keva = Connect(addresses, token: null);
            Parts = [new("orders", OrderAsync), new("locks", LockAsync), new("watch", WatchAsync)];
        }

        public ApplicationLoad[] Parts { get; }

        public async Task RestartAsync(string[] addresses, string? token = null)
        {
            var (former, next) = (keva, Connect(addresses, token));
            keva = next;
            await Task.WhenAll(Parts[0].RestartAsync(OrderAsync), Parts[1].RestartAsync(LockAsync), Parts[2].RestartAsync(WatchAsync));
            await former.DisposeAsync();
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var part in Parts)
            {
                await part.DisposeAsync();
            }

            await keva.DisposeAsync();
        }

        private KevaClient Connect(string[] addresses, string? token) =>
            new(new KevaClientOptions { Addresses = string.Join(',', addresses), AuthorityFile = ca, Token = token });

        private async Task OrderAsync(CancellationToken stop)
        {
            var order = (++orders).ToString(System.Globalization.CultureInfo.InvariantCulture);
            await keva.SetAsync("shop/order", order, cancellationToken: CancellationToken.None);
            Assert.Equal(order, (await keva.GetAsync("shop/order", CancellationToken.None))?.Text);
        }

        private async Task LockAsync(CancellationToken stop)
        {
            await using var held = await keva.AcquireLockAsync("shop/lock", cancellationToken: CancellationToken.None);
            Assert.False(held.LostToken.IsCancellationRequested);
        }

        // Each unit of work reads one change. The next watch resumes after this revision.
        private long since;

        private async Task WatchAsync(CancellationToken stop)
        {
            await foreach (var change in keva.WatchAsync("shop/order", since == 0 ? null : since, stop))
            {
                since = change.Revision;
                return;
            }
        }
    }

    /// <summary>Commands that a script runs again and again. Each finds the cluster by variables of the environment.</summary>
    private sealed class Scripts : IAsyncDisposable
    {
        private static readonly (string Name, string Command)[] Commands =
        [
            ("curl", """
                curl -sS --fail-with-body --retry 30 --retry-delay 1 --retry-all-errors --max-time 15 --cacert "$KEVA_CA" \
                  ${KEVA_TOKEN:+-H "Authorization: Bearer $KEVA_TOKEN"} -X PUT -d 1 "${KEVA_ADDRESS%%,*}/v1/storage/key/shop/visits"
                """),
            ("keva lock", "keva lock shop/report -- sleep 1"),
        ];

        private readonly string ca;
        private Dictionary<string, string> environment = [];

        public Scripts(string[] addresses, string ca)
        {
            this.ca = ca;
            SetEnvironment(addresses, token: null);
            Parts = [.. Commands.Select(script => new ApplicationLoad(script.Name, _ => RunAsync(script.Command)))];
        }

        public ApplicationLoad[] Parts { get; }

        public Task RestartAsync(string[] addresses, string? token = null)
        {
            SetEnvironment(addresses, token);
            return Task.WhenAll(Parts.Zip(Commands, (part, script) => part.RestartAsync(_ => RunAsync(script.Command))));
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var part in Parts)
            {
                await part.DisposeAsync();
            }
        }

        private void SetEnvironment(string[] addresses, string? token) =>
            environment = new() { ["KEVA_ADDRESS"] = string.Join(',', addresses), ["KEVA_CA"] = ca, ["KEVA_TOKEN"] = token ?? "" };

        private Task RunAsync(string command) => SecuringProcedureTests.RunAsync(command, Path.GetTempPath(), environment);
    }
}
