using System.Globalization;
using System.Text.RegularExpressions;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>
/// Builds the samples from packages, as a user who copied them would. They run against a cluster in which a node is killed.
/// </summary>
[Collection(PackedPackages.Name)]
[Trait(Tier.Name, Tier.Release)]
public sealed class SampleTests(PackedPackages packed, ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task The_samples_survive_the_loss_of_a_node_and_of_a_sample_instance()
    {
        using var directory = new TemporaryDirectory();
        // The app host starts a cluster of its own, and needs Aspire's SDK, which the build of Keva does not restore.
        await BuildAsync(directory, "Reports", "Shop", "Wallets");
        await RunAsync(directory, isSpread: false);
        await RunAsync(directory, isSpread: true);
    }

    [FactOnLinux]
    public async Task The_singleton_of_the_embedding_sample_runs_once_and_moves_when_its_process_stops_or_dies()
    {
        using var directory = new TemporaryDirectory();
        await BuildAsync(directory, "Counter");
        await using var cluster = new ClusterUnderTest(output, program: directory.Sub("built/Counter/Counter"));
        cluster.StartAll();
        await Task.WhenAll(cluster.Nodes.Select(node => node.WaitUntilReadyAsync(3 * Eventually.Deadline)));
        await cluster.Nodes.WaitForActorClusterAsync();

        var first = await FindCounterAsync(cluster.Nodes);
        Assert.All(cluster.AllBut(first), node => Assert.Empty(CountsOf(node)));
        Assert.Equal(0, (await first.StopAsync()).ExitCode);

        var second = await FindCounterAsync(cluster.AllBut(first));
        first.Start();
        await first.WaitUntilReadyAsync(3 * Eventually.Deadline);
        await cluster.Nodes.WaitForActorClusterAsync();
        await second.KillAsync();

        // The singleton moves to the oldest process.
        var third = await FindCounterAsync(cluster.AllBut(first, second));

        // If two processes had counted at once, their numbers would alternate.
        long[] counts = [.. CountsOf(first), .. CountsOf(second), .. CountsOf(third)];
        Assert.Equal(counts.Distinct().Order(), counts);
        Assert.True(long.Parse((await first.Client.GetAsync("count")).Text, CultureInfo.InvariantCulture) >= counts[^1]);
    }

    private static Task<NodeUnderTest> FindCounterAsync(NodeUnderTest[] nodes) =>
        Eventually.ResultOfAsync(() => Task.FromResult(Array.Find(nodes, node => CountsOf(node).Length >= 3)), "a process counts");

    private static long[] CountsOf(NodeUnderTest node) =>
    [
        .. Regex.Matches(node.Output, @"The count is (?<count>\d+)\.", RegexOptions.ExplicitCapture, Eventually.Deadline)
            .Select(match => long.Parse(match.Groups["count"].Value, CultureInfo.InvariantCulture)),
    ];

    private async Task RunAsync(TemporaryDirectory directory, bool isSpread)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        if (isSpread)
        {
            await cluster.Nodes[0].DoAsync("spread", "--parts", "3", "--force", "--yes");
        }

        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["KEVA_ADDRESS"] = string.Join(',', cluster.Nodes.Select(node => node.Url)),
        };
        KevaProcess Start(string sample, params string[] arguments) =>
            KevaProcess.Start(arguments, environment, directory.Path, program: directory.Sub($"built/{sample}/{sample}"));

        await using var reports = new SamplePair(() => Start("Reports"));
        var ports = Enumerable.Range(0, 5).Select(_ => FreePorts.Next()).ToArray();
        await using var shop = Start("Shop", "--urls", UrlOf(ports[0]));
        await using var wallets = new SamplePair(number => Start(
            "Wallets", "--urls", UrlOf(ports[1 + number]), "--port", ports[3 + number].ToString(CultureInfo.InvariantCulture),
            "--seed", ports[3].ToString(CultureInfo.InvariantCulture)));
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(15) };

        await reports.WaitForOutputAsync("Report 2 is written");
        await Eventually.BecomesTrueAsync(async () => await http.GetStringAsync(UrlOf(ports[0])) == "Welcome.", "the shop is open");

        // A deposit that times out can still arrive, so only a deposit of nothing may be repeated.
        foreach (var port in ports[1..3])
        {
            await Eventually.BecomesTrueAsync(async () => await PutIntoWalletAsync(port, 0) == "0", "the wallets are there");
        }

        Assert.Equal("10", await PutIntoWalletAsync(ports[2], 10));

        await cluster.Nodes[0].KillAsync();
        Assert.True((await cluster.Nodes[1].Client.SetAsync("shop/settings/Greeting", "Good morning.")).IsSuccess);
        await Eventually.BecomesTrueAsync(
            async () => await http.GetStringAsync(UrlOf(ports[0])) == "Good morning.", "the shop has the new greeting");
        var price = await http.GetStringAsync(UrlOf(ports[0]) + "/prices/tea");
        Assert.StartsWith("tea costs 3 €", price, StringComparison.Ordinal);
        Assert.Equal(price, await http.GetStringAsync(UrlOf(ports[0]) + "/prices/tea"));
        Assert.Equal("25", await PutIntoWalletAsync(ports[1], 15));
        using var ordered = await http.PostAsync(UrlOf(ports[0]) + "/orders/tea", null);
        await Eventually.BecomesTrueAsync(
            async () => (await cluster.Nodes[1].Client.GetAsync("shop/sold/tea")).Text == "1", "the shop counts the order");

        var leader = reports.Running.Single(instance => instance.Output.Contains("This instance leads", StringComparison.Ordinal));
        leader.Send(UnixSignal.Terminate);
        await leader.WaitForEndAsync();
        await reports.WaitForOutputAsync("This instance leads");

        async Task<string> PutIntoWalletAsync(int port, int amount)
        {
            using var answer = await http.PostAsync($"{UrlOf(port)}/wallets/ann/{amount}", null);
            return await answer.Content.ReadAsStringAsync();
        }
    }

    private static string UrlOf(int port) => string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}");

    private async Task BuildAsync(TemporaryDirectory directory, params string[] samples)
    {
        foreach (var sample in samples)
        {
            Directory.CreateDirectory(directory.Sub(sample));
            foreach (var file in Directory.GetFiles(Repository.PathOf("samples", sample))
                .Where(file => Path.GetExtension(file) is ".cs" or ".csproj"))
            {
                File.Copy(file, Path.Combine(directory.Sub(sample), Path.GetFileName(file)));
            }

            await PackageConsumer.BuildAsync(packed, directory, sample, $"built/{sample}");
        }
    }

    /// <summary>Two instances of a sample.</summary>
    private sealed class SamplePair(Func<int, KevaProcess> start) : IAsyncDisposable
    {
        private readonly KevaProcess[] instances = [start(0), start(1)];

        public SamplePair(Func<KevaProcess> start)
            : this(_ => start())
        {
        }

        public IEnumerable<KevaProcess> Running => instances.Where(instance => !instance.HasExited);

        /// <summary>Waits until a running instance has printed the text.</summary>
        public Task WaitForOutputAsync(string text) =>
            Eventually.BecomesTrueAsync(() => Running.Any(instance => instance.Output.Contains(text, StringComparison.Ordinal)), text);

        public async ValueTask DisposeAsync()
        {
            foreach (var instance in instances)
            {
                await instance.DisposeAsync();
            }
        }
    }
}
