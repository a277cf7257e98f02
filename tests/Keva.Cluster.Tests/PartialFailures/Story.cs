using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Keva.Benchmarks.Servers;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Order;
using Keva.Tests;

namespace Keva.Cluster.Tests.PartialFailures;

/// <summary>
/// Five nodes in three zones, with TLS and spread keys. Their users are a lock holder, <c>keva verify</c>, and a <see cref="NodeProbe"/>
/// at each node. A run takes minutes, so it goes on after a missed limit, and fails with all misses at its end.
/// </summary>
internal sealed class Story(ITestOutputHelper output) : IAsyncDisposable
{
    private const string LockName = "story";

    private static readonly string[] Zones = ["a", "a", "b", "b", "c"];

    private readonly Stopwatch clock = Stopwatch.StartNew();
    private readonly Dictionary<NodeUnderTest, NodeProbe> probes = [];
    private readonly HashSet<NodeProbe> retired = [];
    private readonly List<string> misses = [];
    private string chapter = "the start";
    private TimeSpan measuredUntil;

    public ClusterUnderTest Cluster { get; } = new(output, Zones.Length, ElectionTimeouts.Quick, onHosts: true);

    public SlowDisks Disks { get; private set; } = null!;

    /// <summary>The only node of its zone, which therefore has a replica of each group.</summary>
    public NodeUnderTest Hub => Cluster.Nodes[^1];

    public async Task RunAsync(Func<Task> chapters)
    {
        await StartClusterAsync();
        var watches = await Task.WhenAll(Cluster.Nodes.Select(node => RawHttpWatcher.FromNowAsync([node], NodeProbe.Prefix)));
        foreach (var (node, watch) in Cluster.Nodes.Zip(watches))
        {
            probes[node] = new NodeProbe(node, watch, clock);
        }

        await WaitForServiceAsync(Cluster.Nodes);
        await using var verify = Cluster.ClientSide.Start(
            "verify", "--all-spaces", "--rate", "100", "--address", ClientSide.AddressesOf(Cluster.Nodes));
        await using var client = new KevaClient(Cluster.ClientSide.OptionsFor(Cluster.Nodes));
        await using var held = await client.AcquireLockAsync(LockName);
        await using var onLoss = held.LostToken.Register(() => Check(false, "the lock is lost"));
        await Eventually.BecomesTrueAsync(
            () => verify.HasExited || verify.Output.Contains("enough requests", StringComparison.Ordinal), "keva verify is under way");

        await chapters();

        Begin("the end");
        await using var rival = new KevaClient(Cluster.ClientSide.OptionsFor(Hub));
        Check(await rival.TryAcquireLockAsync(LockName) is null, "another client has got the lock");
        await CheckWritesAsync(client);
        await CheckVerdictAsync(verify);
        Assert.True(misses.Count == 0, string.Join('\n', misses));
    }

    public void Start(NodeUnderTest node)
    {
        node.Environment = Disks.EnvironmentOf(node.Name);
        node.Start($"membership.zone={Zones[Array.IndexOf(Cluster.Nodes, node)]}");
    }

    /// <summary>Call it just before a fault begins.</summary>
    public void Begin(string title)
    {
        (chapter, measuredUntil) = (title, clock.Elapsed);
        Print(title);
    }

    public void Check(bool holds, string otherwise)
    {
        if (!holds)
        {
            Print($"  MISSED: {otherwise}");
            lock (misses)
            {
                misses.Add($"{chapter}: {otherwise}");
            }
        }
    }

    public async Task ExpectAsync(string what, double seconds, Func<Task> work)
    {
        var began = clock.Elapsed;
        try
        {
            await work();
            CheckTime(what, clock.Elapsed - began, seconds);
        }
        catch (Exception exception) when (exception is TimeoutException or KevaException)
        {
            Check(false, $"{what}: {exception.Message}");
        }
    }

    /// <summary>Waits until the nodes serve, and checks their longest pause since the last check.</summary>
    public async Task ExpectServiceAsync(string when, double seconds, NodeUnderTest[] nodes)
    {
        await WaitForServiceAsync(nodes);
        var (name, pause) = nodes.Select(node => (node.Name, Pause: probes[node].LongestPauseSince(measuredUntil))).MaxBy(one => one.Pause);
        measuredUntil = clock.Elapsed;
        CheckTime($"pause {when}, at {name}", pause, seconds);
    }

    public async Task WaitForServiceAsync(NodeUnderTest[] nodes)
    {
        var now = clock.Elapsed;
        await BecomesTrueAsync(() => Task.FromResult(nodes.All(node => probes[node].HasServedSince(now))));
        foreach (var node in nodes)
        {
            Check(probes[node].HasServedSince(now), $"{node.Name} does not serve: {probes[node].LastFailure}");
        }
    }

    /// <summary>Waits for a diagnosis. Returns null if status never gives it.</summary>
    public async Task<StatusOutput?> ExpectStatusAsync(string what, Func<StatusOutput, bool> isTrue)
    {
        string[] command = ["cluster", "status", "--address", ClientSide.AddressesOf(Cluster.Nodes)];
        StatusOutput? status = null;
        var isSaid = await BecomesTrueAsync(
            async () => await Cluster.ClientSide.RunAsync([.. command, "--format", "json"]) is { OutputBytes: [_, ..] json }
                && isTrue(status = new StatusOutput(JsonElement.Parse(json))),
            Eventually.ProgramPollInterval);
        if (!isSaid)
        {
            Check(false, $"status does not say {what}:\n{(await Cluster.ClientSide.RunAsync(command)).Output}");
            return null;
        }

        Print($"  status says {what}. To do: {status!.Advice}");
        return status;
    }

    /// <summary>Ends a node's rounds before the node loses its history. Its watch must be complete only as far as it gets.</summary>
    public Task RetireProbeAsync(NodeUnderTest node)
    {
        retired.Add(probes[node]);
        return Task.WhenAll(probes[node].StopRoundsAsync(), probes[node].Watch.StopAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(probes.Values.Select(probe => probe.DisposeAsync().AsTask()));
        await Cluster.DisposeAsync();
    }

    private static async Task<bool> BecomesTrueAsync(Func<Task<bool>> condition, TimeSpan? pause = null)
    {
        try
        {
            await Eventually.BecomesTrueAsync(condition, "the story goes on", TimeLimit.OfSeconds(20), pause);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    private async Task StartClusterAsync()
    {
        Disks = await SlowDisks.CreateAsync(Cluster.DirectoryPath, CancellationToken.None);
        await Cluster.UseTlsAsync();
        Array.ForEach(Cluster.Nodes, Start);
        await Cluster.WaitUntilReadyAsync();
        await Hub.WaitUntilMembersServeAsync();
        await Hub.DoAsync("spread", NodeProbe.SpreadPrefix, "--together", "/", "--parts", "3", "--yes");
        await Hub.WaitForWholeSpacesAsync();
    }

    /// <summary>Each key was sent once. So each watch must have shown exactly the stored keys, in the order of their revisions.</summary>
    private async Task CheckWritesAsync(KevaClient client)
    {
        await Task.WhenAll(probes.Values.Select(probe => probe.StopRoundsAsync()));
        var stored = await client.ListAsync(NodeProbe.Prefix)
            .Where(entry => IsOfProbe(entry.Key))
            .Select(entry => (entry.Revision, entry.Key))
            .ToArrayAsync();
        var lost = probes.Values.SelectMany(probe => probe.Acknowledged).Except(stored).ToArray();
        Check(lost.Length == 0, $"acknowledged writes are lost: {string.Join(", ", lost.Take(5))}");
        foreach (var (node, probe) in probes)
        {
            var last = retired.Contains(probe) ? probe.Watch.LastRevision : stored.Max(write => write.Revision);
            await BecomesTrueAsync(() => Task.FromResult(probe.Watch.LastRevision >= last));
            var shown = probe.Watch.Received.Where(write => IsOfProbe(write.Key)).ToArray();
            var due = stored.Where(write => write.Revision <= last).ToArray();
            Check(!due.Except(shown).Any(), $"the watch at {node.Name} has a gap: {string.Join(", ", due.Except(shown).Take(5))}");
            Check(
                shown.Select(write => write.Revision).SequenceEqual(due.Select(write => write.Revision).Order()),
                $"the watch at {node.Name} does not show each write once, in order");
        }

        // keva verify overwrites and deletes keys below the same prefix, and checks them itself.
        static bool IsOfProbe(string key) => !key.Contains("keva-verify/", StringComparison.Ordinal);
    }

    private async Task CheckVerdictAsync(KevaProcess verify)
    {
        if (!verify.HasExited)
        {
            verify.Send(UnixSignal.Interrupt);
        }

        var verdict = await verify.WaitForEndAsync();
        output.WriteLine(verdict.Output);
        Check(verdict.ExitCode == 0, $"keva verify says:\n{verdict.Output}{verdict.Errors}");
    }

    private void CheckTime(string what, TimeSpan time, double seconds)
    {
        var line = string.Create(CultureInfo.InvariantCulture, $"{what}: {time.TotalSeconds:0.0} s of at most {seconds} s");
        Print($"  {line}");
        Check(time <= TimeLimit.OfSeconds(seconds), line);
    }

    // The time of day, as in the nodes' logs.
    private void Print(string line) =>
        output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{DateTime.UtcNow:HH:mm:ss.f} {line}"));
}
