using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Keva.Node.Configuration;
using Keva.Node.Hosting.Settings;
using Keva.Node.Security;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Security;

/// <summary>Files that change while the node runs.</summary>
public sealed class CertificateStoreTests : IDisposable
{
    private readonly CertificateFolder folder = new();
    private readonly CertificateStore store;

    public CertificateStoreTests()
    {
        folder.Issue("host1");
        store = new CertificateStore(SettingsLoader.Load(new StartOptions { Set = folder.SettingsOf("host1") }).Settings!.Security);
    }

    private string CertificateFile => Path.Combine(folder.Path, "host1.pem");

    public void Dispose()
    {
        store.Dispose();
        folder.Dispose();
    }

    [Fact]
    public void A_renewed_certificate_is_reloaded()
    {
        var before = store.Current.Certificate.Thumbprint;
        store.Reload();
        Assert.Equal(before, store.Current.Certificate.Thumbprint);

        folder.Issue("host1");
        store.Reload();

        Assert.NotEqual(before, store.Current.Certificate.Thumbprint);
        Assert.Null(store.Problem);
    }

    [Fact]
    public void Reloaded_certificates_and_authorities_are_logged_with_their_expiry()
    {
        var lines = new LogLines();
        store.StartPolling(new ManualTime(), new SecuredCluster.NamedLines(lines, "host1"), () => null);
        store.Reload();
        Assert.Empty(lines.All);

        folder.Issue("host1");
        store.Reload();
        Assert.True(lines.Has(
            "host1",
            $"This node now uses the renewed certificate in {CertificateFile}. "
            + $"It expires on {store.Current.NotAfter:yyyy-MM-dd HH:mm} UTC"));

        File.AppendAllText(folder.Ca, TestAuthority.CreateRoot("Next authority").Export().Certificate);
        store.Reload();
        Assert.True(lines.Has(
            "host1",
            $"This node now trusts the changed authorities in {folder.Ca}: CN=Test authority until ",
            ", CN=Next authority until "));
        Assert.Equal(2, lines.All.Count);
    }

    [Fact]
    public void A_half_written_file_is_ignored_and_reported_only_on_the_second_check()
    {
        var before = store.Current;
        var good = File.ReadAllText(CertificateFile);
        File.WriteAllText(CertificateFile, good[..100]);

        store.Reload();
        Assert.Null(store.Problem);
        store.Reload();

        Assert.Same(before, store.Current);
        Assert.StartsWith($"security.certificate: {CertificateFile}: block 1 in it has no end", store.Problem, StringComparison.Ordinal);
        File.WriteAllText(CertificateFile, good);
        store.Reload();
        Assert.Null(store.Problem);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Connections_outlive_the_renewal_of_their_authority_but_not_its_removal(bool isOwnCertificateMissing)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var own = File.ReadAllText(folder.Ca);
        var other = TestAuthority.CreateRoot("Other", key: key);
        void AlsoTrust(TestAuthority authority)
        {
            File.WriteAllText(folder.Ca, own + authority.Export().Certificate);
            store.Reload();
        }

        AlsoTrust(other);
        using var peer = other.Issue("host2");
        using var chain = new X509Chain { ChainPolicy = store.Current.Policy() };
        Assert.True(chain.Build(peer));
        var removed = store.Lifetimes.RemovalOf(chain);
        if (isOwnCertificateMissing)
        {
            File.Delete(CertificateFile);
        }

        AlsoTrust(TestAuthority.CreateRoot("Other", key: key));
        Assert.False(removed.IsCancellationRequested);

        AlsoTrust(TestAuthority.CreateRoot("Other"));
        Assert.True(removed.IsCancellationRequested);
        Assert.True(store.Lifetimes.RemovalOf(chain).IsCancellationRequested, "a handshake that began before the removal ends, too");
    }

    [Theory]
    [InlineData("host1", 100, "and not now")]
    [InlineData("host1", -1, "and not now")]
    [InlineData("host2", 0, "not its own")]
    public void A_certificate_that_other_nodes_would_refuse_does_not_replace_a_good_one(string node, int ageInDays, string reason)
    {
        var before = store.Current;
        store.StartPolling(TimeProvider.System, NullLogger.Instance, () => "host1");
        folder.Issue(node, "host1", TimeSpan.FromDays(ageInDays));

        store.Reload();
        store.Reload();

        Assert.Same(before, store.Current);
        Assert.Contains(reason, store.Problem, StringComparison.Ordinal);
        Assert.False(store.IsUsable);
    }

    [Fact]
    public void A_certificate_is_usable_only_within_its_validity_period()
    {
        var before = store.Current;
        var time = new ManualTime();
        time.Advance(TimeProvider.System.GetUtcNow() - time.GetUtcNow());
        store.StartPolling(time, NullLogger.Instance, () => null);

        // Stop the timer, which would read the files thousands of times in a simulated day.
        store.Dispose();
        folder.Issue("host1", age: TimeSpan.FromDays(-1));
        store.Reload();
        Assert.Same(before, store.Current);

        time.Advance(TimeSpan.FromDays(1));
        store.Reload();
        Assert.NotSame(before, store.Current);
        Assert.True(store.IsUsable);

        time.Advance(TimeSpan.FromDays(100));
        Assert.False(store.IsUsable);
    }

    [Fact]
    public void A_deleted_file_is_reported_and_the_current_certificate_stays_in_use()
    {
        File.Delete(CertificateFile);

        store.Reload();
        store.Reload();

        Assert.Equal("CN=host1", store.Current.Certificate.Subject);
        Assert.Equal($"security.certificate: {CertificateFile} cannot be read: there is no such file", store.Problem);
    }

    [Fact]
    public void A_mismatched_key_is_reported_and_the_current_certificate_stays_in_use()
    {
        var before = store.Current;
        folder.Issue("host2");
        File.Copy(Path.Combine(folder.Path, "host2-key.pem"), Path.Combine(folder.Path, "host1-key.pem"), overwrite: true);

        store.Reload();
        store.Reload();

        Assert.Same(before, store.Current);
        Assert.Contains("host1-key.pem: the key does not belong to the certificate", store.Problem, StringComparison.Ordinal);
    }
}
