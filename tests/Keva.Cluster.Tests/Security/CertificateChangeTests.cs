using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Keva.Cluster.Tests.Etcd;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Security;

/// <summary>Operators change the files for TLS while the nodes run.</summary>
public sealed class CertificateChangeTests(ITestOutputHelper output) : IAsyncDisposable
{
    private readonly ClusterUnderTest cluster = new(output, settings: ElectionTimeouts.Quick);

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [FactOnLinux]
    public async Task Removing_a_CA_disconnects_only_the_nodes_and_etcd_clients_that_it_certified()
    {
        await StartAsync();
        using var oldClient = CreateEtcdClient("certs/host3");
        using var newClient = CreateEtcdClient("new/host3");
        using var oldWatch = await WatchAsync(oldClient);
        using var newWatch = await WatchAsync(newClient);

        await RunAsync("cp new/host1.* new/host2.* new/ca.pem certs/");

        await Task.WhenAll(cluster.AllBut(cluster["host3"]).Select(node => node.WaitForLogAsync("changed authorities")));
        await Assert.ThrowsAnyAsync<IOException>(() => oldWatch.ReadToEndAsync().WaitAsync(Eventually.Deadline));
        await WaitForStatusAsync(
            status => status.GetProperty("members").EnumerateArray().Select(member => member.GetProperty("standing").GetString()).ToArray()
                is ["serves", "serves", "silent"],
            "only host3 is cut off");
        await RunAsync("keva kv set a 1");
        Assert.Contains("events", await newWatch.ReadLineAsync().WaitAsync(Eventually.Deadline), StringComparison.Ordinal);
    }

    [FactOnLinux]
    [Trait(Tier.Name, Tier.Release)]
    public async Task Status_advises_against_any_stop_while_a_serving_follower_has_the_wrong_certificate_on_disk()
    {
        await StartAsync();
        await RunAsync("keva cluster transfer host1");

        await RunAsync("cp new/host3.pem certs/host2.pem; cp new/host3.key certs/host2.key");

        await WaitForStatusAsync(
            status => MayStop(status) is [] && status.GetProperty("quorum").GetProperty("survives").GetInt32() == 1,
            "all nodes serve, but none may stop");
        await RunAsync("cp new/host2.* certs/");
        await WaitForStatusAsync(status => MayStop(status).Length == 3, "any node may stop again");
    }

    private static string[] MayStop(JsonElement status) => [.. ReportedAdvice.TextsOf(status, "may_stop")];

    private async Task StartAsync()
    {
        await RunAsync("""
            keva cert create certs --config-file keva.toml
            keva cert create new --config-file keva.toml
            cat certs/security.toml >> keva.toml
            cat new/ca.pem >> certs/ca.pem
            cp certs/ca.pem both.pem
            """);
        cluster["host1"].EtcdAddress = EtcdConnection.NewAddress();
        cluster.StartAll();
        await Task.WhenAll(cluster.Nodes.Select(node => node.WaitForLogAsync("Ready after")));
        await WaitForStatusAsync(status => MayStop(status).Length == 3, "any node may stop");
    }

    private async Task<StreamReader> WatchAsync(HttpClient client)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"https://{cluster["host1"].EtcdAddress}/v3/watch");
        request.Content = new StringContent("""{"create_request":{"key":"YQ=="}}""");
        var answer = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        var events = new StreamReader(await answer.Content.ReadAsStreamAsync());
        Assert.Contains("created", await events.ReadLineAsync().WaitAsync(Eventually.Deadline), StringComparison.Ordinal);
        return events;
    }

    private HttpClient CreateEtcdClient(string certificate)
    {
        var path = Path.Combine(cluster.DirectoryPath, certificate);
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPemFile(Path.Combine(cluster.DirectoryPath, "both.pem"));
        var own = SslStreamCertificateContext.Create(X509Certificate2.CreateFromPemFile($"{path}.pem", $"{path}.key"), [], offline: true);
        return new HttpClient(
            new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = policy, ClientCertificateContext = own } });
    }

    private Task WaitForStatusAsync(Func<JsonElement, bool> condition, string what) => Eventually.BecomesTrueAsync(
        async () => condition(JsonElement.Parse(await RunAsync("keva cluster status --format json"))),
        what,
        pause: Eventually.ProgramPollInterval);

    private async Task<string> RunAsync(string script)
    {
        var environment = new Dictionary<string, string>
        {
            ["KEVA_ADDRESS"] = FormattableString.Invariant($"https://127.0.0.1:{cluster["host1"].UserPort}"),
            ["KEVA_CA"] = "both.pem",
        };
        var result = await BashCommand.RunAsync("set -e\n" + script, cluster.DirectoryPath, environment);
        Assert.True(result.ExitCode == 0, result.Errors);
        return result.Output;
    }
}
