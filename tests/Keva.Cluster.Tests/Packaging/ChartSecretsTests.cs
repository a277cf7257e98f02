using System.Security.Cryptography;
using System.Text;
using Keva.Cli.Commands.Kubernetes;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

[Trait(Tier.Name, Tier.Quick)]
public sealed class ChartSecretsTests
{
    private static readonly string[] Hosts = ["keva", "*.keva-nodes.default.svc.cluster.local"];

    private readonly Store store = [];

    [Fact]
    public async Task A_second_run_changes_nothing()
    {
        await RunAsync(Hosts);
        var first = store.ToDictionary();

        await RunAsync(Hosts, day: 100);

        Assert.Equal(first, store);
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(store["k-tokens"]["admin"]));
        Assert.Contains($"admin={Convert.ToBase64String(hash)}", store["k-tokens"]["hashes"].Split(','));
    }

    [Theory]
    [InlineData(200, "keva", false)]
    [InlineData(0, "other", false)]
    [InlineData(0, "keva", true)]
    public async Task A_renewal_keeps_the_tokens_and_the_authority(int day, string host, bool renews)
    {
        await RunAsync(Hosts);
        var first = store.ToDictionary();

        await RunAsync([.. Hosts, host], day, renews);

        Assert.Equal(["k-tls"], store.Keys.Where(name => store[name] != first[name]));
        Assert.NotEqual(first["k-tls"]["tls.crt"], store["k-tls"]["tls.crt"]);
        Assert.Equal(first["k-tls"]["ca.crt"], store["k-tls"]["ca.crt"]);
    }

    [Fact]
    public async Task A_lost_authority_is_not_replaced_while_nodes_trust_it()
    {
        await RunAsync(Hosts);
        store.Remove("k-authority");
        var first = store.ToDictionary();

        await Assert.ThrowsAsync<IOException>(() => RunAsync(Hosts, renews: true));

        Assert.Equal(first, store);
    }

    [Fact]
    public async Task A_new_authority_issues_the_certificate_only_after_the_nodes_trust_it()
    {
        await RunAsync(Hosts);
        var other = new Store();
        await new ChartSecrets(other, "k", new Calendar(0)).EnsureCertificateAsync(Hosts, renews: false);
        store["k-authority"] = other["k-authority"];
        var refusal = await Assert.ThrowsAsync<IOException>(() => RunAsync(Hosts, renews: true));
        Assert.Contains("KUBERNETES.md", refusal.Message, StringComparison.Ordinal);
        var both = store["k-tls"]["ca.crt"] + other["k-authority"]["ca.crt"];
        await store.UpdateAsync("k-tls", ("ca.crt", both));
        var old = store["k-tls"]["tls.crt"];

        await RunAsync(Hosts, renews: true);

        Assert.NotEqual(old, store["k-tls"]["tls.crt"]);
        Assert.Equal(both, store["k-tls"]["ca.crt"]);
    }

    private async Task RunAsync(string[] hosts, int day = 0, bool renews = false)
    {
        var secrets = new ChartSecrets(store, "k", new Calendar(day));
        await secrets.EnsureTokensAsync();
        await secrets.EnsureCertificateAsync(hosts, renews);
    }

    private sealed class Calendar(int day) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddDays(20_000 + day);
    }

    private sealed class Store() : Dictionary<string, IReadOnlyDictionary<string, string>>(StringComparer.Ordinal), ISecretStore
    {
        public Task<IReadOnlyDictionary<string, string>?> ReadAsync(string name) => Task.FromResult(this.GetValueOrDefault(name));

        public Task CreateAsync(string name, params (string Key, string Text)[] entries)
        {
            Add(name, entries.ToDictionary());
            return Task.CompletedTask;
        }

        public Task UpdateAsync(string name, params (string Key, string Text)[] entries)
        {
            this[name] = entries.ToDictionary().UnionBy(this[name], entry => entry.Key).ToDictionary();
            return Task.CompletedTask;
        }
    }
}
