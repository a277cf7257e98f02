using System.Net;
using System.Text;
using System.Text.Json;
using Keva.Api;
using Keva.Client;

namespace Keva.Tests.Node.Security;

/// <summary>Nodes with certificates, as users and other nodes meet them.</summary>
public sealed class SecuredClusterTests : IDisposable
{
    private readonly CertificateFolder certificates = new();

    public SecuredClusterTests()
    {
        foreach (var name in SecuredCluster.Names)
        {
            certificates.Issue(name);
        }
    }

    /// <summary>The ways in which a node can be untrusted, and the reason that the other nodes log.</summary>
    public static TheoryData<string, string> UntrustedNodes => new()
    {
        { "clear", "does not use TLS, and this node accepts only TLS" },
        { "authority", "which is not in security.ca" },
        { "expired", "and not now" },
        { "another", "'host3' shows a certificate that is not its own: it is for host2, localhost, 127.0.0.1" },
    };

    public void Dispose() => certificates.Dispose();

    [Fact]
    public async Task A_rolling_migration_to_TLS_under_load_loses_no_write()
    {
        await using var cluster = new SecuredCluster();
        await cluster.StartAllAsync(_ => []);
        await cluster.WaitUntilServingAsync();
        await using var load = new WriteLoad(cluster, certificates.Ca);

        foreach (var step in new[] { "accept", "send", "none" })
        {
            foreach (var name in SecuredCluster.Names)
            {
                await cluster.StopAsync(name);
                await cluster.StartAsync(name, certificates.SettingsOf(name, step));
                await cluster.WaitUntilServingAsync();

                // Gossip also keeps working: all members still count as alive.
                await cluster.EventuallyAsync(
                    async () =>
                        (await cluster[name].Gossip.GetViewAsync()).Members.Count(member => member.Status == Keva.Serf.MemberStatus.Alive)
                            == 3,
                    $"{name} gossips with the others in step '{step}'");
                await load.WaitForMoreAsync();
            }
        }

        var written = await load.StopAsync();
        using var http = SecuredCluster.ClientTrusting(certificates.Ca);
        foreach (var key in written)
        {
            Assert.Equal(key, await http.GetStringAsync(new Uri($"https://{cluster.AuthorityOf("host1")}/v1/storage/key/{key}")));
        }
    }

    [Fact]
    public async Task Certificates_are_renewed_under_load_without_a_lost_request_or_connection()
    {
        await using var cluster = new SecuredCluster();
        await cluster.StartAllAsync(name => certificates.SettingsOf(name));
        await cluster.WaitUntilServingAsync();
        await using var load = new WriteLoad(cluster, certificates.Ca);
        await load.WaitForMoreAsync();
        var before = await cluster.ServerCertificateAsync("host1");

        foreach (var name in SecuredCluster.Names)
        {
            certificates.Issue(name);
        }

        await cluster.EventuallyAsync(
            async () => await cluster.ServerCertificateAsync("host1") != before, "new connections get the new certificate");
        await load.WaitForMoreAsync();
        await load.StopAsync();

        Assert.True(load.Failures == 0, $"{load.Failures} attempts failed:\n{string.Join('\n', cluster.Log.All)}");
        Assert.False(cluster.Log.Has("host", "Lost "), "no connection between nodes ended");
    }

    [Fact]
    public async Task A_node_with_an_expired_certificate_reports_no_member_as_safe_to_stop()
    {
        certificates.Issue("host1", age: TimeSpan.FromDays(100));
        await using var cluster = new SecuredCluster();

        // In this step to TLS, the nodes connect although the certificate has expired.
        await cluster.StartAllAsync(name => certificates.SettingsOf(name, "accept"));
        using var http = SecuredCluster.ClientTrusting(certificates.Ca);
        HealthModel health = null!;
        await cluster.EventuallyAsync(
            async () =>
            {
                var answer = await http.GetStringAsync(new Uri($"http://{cluster.AuthorityOf("host1")}/v1/cluster"));
                health = JsonSerializer.Deserialize(answer, ApiJson.Default.ClusterModel)!.Health!;
                return health.Survives == 1;
            },
            "all nodes serve");

        Assert.True(health.CertificateUnusable);
        Assert.Empty(health.MayStop);
        Assert.DoesNotContain(health.ToDo, step => step.StartsWith("safe", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_cluster_works_with_an_intermediate_CA_whose_root_is_unknown()
    {
        using var company = new CertificateFolder(TestAuthority.CreateRoot("Company"));
        foreach (var name in SecuredCluster.Names)
        {
            company.Issue(name);
        }

        await using var cluster = new SecuredCluster();
        await cluster.StartAllAsync(name => company.SettingsOf(name));
        await cluster.WaitUntilServingAsync();

        await using var client = new KevaClient(
            new KevaClientOptions { Addresses = $"https://{cluster.AuthorityOf("host2")}", AuthorityFile = company.Ca });
        await client.SetAsync("a", "v");
        Assert.Equal("v", (await client.GetAsync("a"))?.Text);
        Assert.Equal("v", (await client.OnCallingThread().GetAsync("a"))?.Text);
    }

    [Fact]
    public async Task A_plaintext_request_to_a_TLS_only_node_gets_advice_to_use_HTTPS()
    {
        await using var cluster = new SecuredCluster();
        await cluster.StartAllAsync(name => certificates.SettingsOf(name));
        using var http = SecuredCluster.ClientTrusting(certificates.Ca);

        using var answer = await http.GetAsync(new Uri($"http://{cluster.AuthorityOf("host1")}/v1/cluster"));

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Equal("host1", answer.Headers.GetValues("Keva-Node").Single());
        Assert.Equal(
            """{"error":"This node takes only HTTPS: use its address with https://.","code":"bad_request"}""",
            await answer.Content.ReadAsStringAsync());
        await cluster.EventuallyAsync(
            () => cluster.Log.Has("host1", "it uses HTTP without TLS, and this node takes only HTTPS"), "host1 logs the refusal");
    }

    [Theory]
    [MemberData(nameof(UntrustedNodes))]
    public async Task A_node_without_a_valid_certificate_is_refused_with_the_reason_while_the_cluster_serves(
        string outsider, string reason)
    {
        using var others = new CertificateFolder();
        others.Issue("host3");
        certificates.Issue("host3", "expired", age: TimeSpan.FromDays(20), validity: TimeSpan.FromDays(10));
        await using var cluster = new SecuredCluster();
        await cluster.StartAllAsync(name => certificates.SettingsOf(name));
        await cluster.WaitUntilServingAsync();
        await cluster.StopAsync("host3");

        await cluster.StartAsync("host3", outsider switch
        {
            "clear" => [$"gossip.encrypt-key={certificates.GossipKey}"],
            "authority" => [.. others.SettingsOf("host3"), $"gossip.encrypt-key={certificates.GossipKey}"],
            "expired" => certificates.SettingsOf("expired"),
            _ => certificates.SettingsOf("host2"),
        });

        // The node that refuses the foreign node logs the reason. The foreign node learns the reason and logs it too.
        await cluster.EventuallyAsync(() => cluster.Log.Has("host1", "Closed a connection", reason), "host1 says why it refuses host3");
        await cluster.EventuallyAsync(
            () => cluster.Log.Has("host3", "refused by", reason) || cluster.Log.Has("host3", "is not trusted"),
            "host3 says why it is refused");
        using var http = SecuredCluster.ClientTrusting(certificates.Ca);
        using var content = new ByteArrayContent("v"u8.ToArray());
        using var written = await http.PutAsync(new Uri($"https://{cluster.AuthorityOf("host1")}/v1/storage/key/a"), content);
        Assert.Equal(HttpStatusCode.OK, written.StatusCode);
        Assert.Equal("v", await http.GetStringAsync(new Uri($"https://{cluster.AuthorityOf("host2")}/v1/storage/key/a")));
        await cluster.EventuallyAsync(
            () =>
                cluster["host1"].Store.View.Members.Single(member => member.Name == "host3").Status
                    == Keva.Node.Gateway.MemberStatus.Failed,
            "host1 counts host3 as gone");
        foreach (var secret in certificates.Secrets().Concat(others.Secrets()))
        {
            Assert.DoesNotContain(cluster.Log.All, line => line.Contains(secret, StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Every_node_of_a_TLS_cluster_serves_reads_and_writes_over_HTTPS()
    {
        await using var cluster = new SecuredCluster();
        await cluster.StartAllAsync(name => certificates.SettingsOf(name));
        await cluster.WaitUntilServingAsync();
        using var http = SecuredCluster.ClientTrusting(certificates.Ca);

        foreach (var name in SecuredCluster.Names)
        {
            using var content = new ByteArrayContent(Encoding.UTF8.GetBytes(name));
            using var written = await http.PutAsync(new Uri($"https://{cluster.AuthorityOf(name)}/v1/storage/key/{name}"), content);
            Assert.Equal(HttpStatusCode.OK, written.StatusCode);
        }

        foreach (var name in SecuredCluster.Names)
        {
            foreach (var key in SecuredCluster.Names)
            {
                Assert.Equal(key, await http.GetStringAsync(new Uri($"https://{cluster.AuthorityOf(name)}/v1/storage/key/{key}")));
            }
        }

        // A node's status endpoints reveal none of its secrets.
        foreach (var path in new[] { "/metrics", "/v1/warnings", "/v1/cluster", "/v1/members", "/v1/info" })
        {
            var received = await http.GetStringAsync(new Uri($"https://{cluster.AuthorityOf("host1")}{path}"));
            Assert.All(certificates.Secrets(), secret => Assert.DoesNotContain(secret, received, StringComparison.Ordinal));
        }
    }
}
