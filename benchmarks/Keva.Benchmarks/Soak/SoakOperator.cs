using System.Diagnostics;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Keva.Benchmarks.Servers;

namespace Keva.Benchmarks.Soak;

/// <summary>Does to a soak's cluster what operators and accidents do over the years. Whatever goes wrong here ends the soak.</summary>
internal sealed class SoakOperator(SoakCluster cluster, CancellationToken cancellation)
{
    /// <summary>A restart hides the leaks of a process, so these first nodes are never restarted.</summary>
    public const int NeverRestarted = 2;

    /// <summary>A replacement also hides files that a kill has left behind, so these first nodes keep their directories.</summary>
    public const int NeverReplaced = 3;

    // The kills go round three nodes. So the second of six kills always hits the fourth node.
    private const int KillsPerReplacement = 6;
    private const int KillsPerRenewal = 5;
    private const int KillsPerLeaderKill = 2;

    private static readonly TimeSpan Downtime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    public int Kills { get; private set; }

    public int Replacements { get; private set; }

    public int Renewals { get; private set; }

    /// <summary>Forms a new cluster, or continues an older one with today's program.</summary>
    public async Task StartAsync()
    {
        // The certificates of an old cluster may have expired.
        await (cluster.IsNew ? cluster.PrepareAsync(cancellation) : CreateCertificatesAsync());
        Array.ForEach(cluster.Nodes, cluster.Start);
        foreach (var node in cluster.Nodes)
        {
            await WaitUntilReadyAsync(node);
            FsyncGuard.Verify(node);
        }

        if (cluster.IsNew)
        {
            await cluster.SetUpAsync(cancellation);
        }

        await WaitUntilWholeAsync();
        await cluster.AskAsync(["cluster", "upgrade"], cancellation);
        cluster.StartFollower();
    }

    /// <summary>Kills the next node, starts it again, and waits until the cluster is whole.</summary>
    public async Task DisturbAsync()
    {
        var index = NeverRestarted + (Kills % (SoakCluster.Size - NeverRestarted));
        var node = cluster.Nodes[index];
        var isReplaced = Kills % KillsPerReplacement == 1;
        if (Kills % KillsPerRenewal == 0)
        {
            await RenewCertificatesAsync();
        }

        // Otherwise a node that is never restarted would soon lead for good.
        if (Kills % KillsPerLeaderKill == 0)
        {
            await cluster.TryAskAsync(["cluster", "transfer", node.Name], cancellation);
        }

        await node.KillAsync();
        Kills++;
        if (isReplaced)
        {
            Directory.Delete(node.DataDirectory, recursive: true);
            Directory.Delete(SoakCluster.BackupsOf(node), recursive: true);
            Replacements++;
        }

        await Task.Delay(Downtime, cancellation);
        cluster.Start(node);
        await WaitUntilReadyAsync(node);
        await WaitUntilWholeAsync();
        await ScrapeMetricsAsync();
    }

    /// <summary>Checks that the follower's copy has a write of this moment, and that a backup can be built from the copy.</summary>
    public async Task CheckCopyAsync()
    {
        const string Key = "last-write";
        var (value, copy, backup) = (Guid.NewGuid().ToString("n"), cluster.Follower.DataDirectory, cluster.PathOf("latest.backup"));
        await cluster.AskAsync(["kv", "set", Key, value], cancellation);
        await WaitAsync("the follower's copy lacks the last write", async () =>
        {
            var history = await cluster.TryAskAsync(["backup", "history", copy, Key], cancellation);
            return history.Output.Contains(value, StringComparison.Ordinal);
        });

        File.Delete(backup);
        await cluster.RunAsync(["backup", "build", copy, "--until", "latest", "--output", backup], cancellation);
        await cluster.RunAsync(["backup", "check", backup], cancellation);
    }

    private Task<string> CreateCertificatesAsync() => cluster.RunAsync(["cert", "create", cluster.Certificates], cancellation);

    private async Task RenewCertificatesAsync()
    {
        await CreateCertificatesAsync();
        foreach (var node in cluster.Nodes)
        {
            var pem = await File.ReadAllTextAsync(Path.Combine(cluster.Certificates, $"{node.Name}.pem"), cancellation);
            using var renewed = X509Certificate2.CreateFromPem(pem);
            await WaitAsync($"{node.Name} does not use its renewed certificate", () => TryGetAsync(node, "/health/live", renewed));
        }

        Renewals++;
    }

    private async Task ScrapeMetricsAsync()
    {
        foreach (var node in cluster.Nodes)
        {
            await WaitAsync($"{node.Name} serves no metrics", () => TryGetAsync(node, "/metrics"));
        }
    }

    private Task WaitUntilReadyAsync(ServerNode node) =>
        WaitAsync($"{node.Name} does not become ready", () => TryGetAsync(node, "/health/ready"));

    // A node may stop only if each of its groups has enough current replicas without it.
    private Task WaitUntilWholeAsync() => WaitAsync("'keva cluster status' does not allow each node to stop", async () =>
    {
        var answer = await cluster.AskAsync(["cluster", "status", "--format", "json"], cancellation);
        using var status = JsonDocument.Parse(answer);
        return status.RootElement.GetProperty("may_stop").GetArrayLength() == SoakCluster.Size;
    });

    /// <summary>Sends a request over a new connection, and returns whether it has succeeded.</summary>
    /// <param name="certificate">The certificate that the node must show; null for any of the cluster's authority.</param>
    private async Task<bool> TryGetAsync(ServerNode node, string path, X509Certificate2? certificate = null)
    {
        using var authority = X509Certificate2.CreateFromPem(await File.ReadAllTextAsync(cluster.AuthorityFile, cancellation));
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { authority },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        handler.SslOptions.RemoteCertificateValidationCallback =
            (_, shown, _, errors) => errors == default && certificate?.Equals(shown) != false;
        using var client = new HttpClient(handler) { Timeout = TimeSpan.FromSeconds(10) };
        if (File.Exists(cluster.AdminTokenFile))
        {
            var token = await File.ReadAllTextAsync(cluster.AdminTokenFile, cancellation);
            client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token.Trim());
        }

        try
        {
            using var answer = await client.GetAsync(SoakCluster.UrlOf(node) + path, cancellation);
            return answer.IsSuccessStatusCode;
        }
        catch (Exception exception) when (exception is HttpRequestException or TaskCanceledException { InnerException: TimeoutException })
        {
            return false;
        }
    }

    private async Task WaitAsync(string failure, Func<Task<bool>> isDone)
    {
        var began = Stopwatch.GetTimestamp();
        while (!await isDone())
        {
            BenchmarkException.ThrowUnless(Stopwatch.GetElapsedTime(began) < Deadline, $"after {Deadline.TotalMinutes} minutes, {failure}");
            await Task.Delay(PollInterval, cancellation);
        }
    }
}
