using System.Diagnostics;
using System.Globalization;
using System.Net;
using Keva.Client;
using Keva.Cluster.Tests.Application;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Coordination;

/// <summary>Three instances share an election, a semaphore and a rate limit. Instances and nodes fail, and the keys are spread.</summary>
public sealed class ContentionTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Limit = 40;

    private readonly HttpClient http = new ClientSide().CreateClient(2 * Eventually.Deadline);
    private readonly List<KevaProcess> started = [];
    private readonly Dictionary<string, KevaProcess> instances = [];
    private ClusterUnderTest cluster = null!;

    private string Addresses => string.Join(',', cluster.Nodes.Select(node => node.Url));

    public async ValueTask InitializeAsync() => cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(started.Select(instance => instance.DisposeAsync().AsTask()));
        await cluster.DisposeAsync();
        http.Dispose();
    }

    [FactOnLinux]
    public Task No_limit_is_exceeded_during_a_pause_and_a_kill() => RunAsync(rounds: 2);

    [FactOnLinux]
    [Trait(Tier.Name, Tier.Search)]
    public Task No_limit_is_exceeded_during_many_pauses_and_kills() => RunAsync(rounds: 24);

    private static long Number(string digits) => long.Parse(digits, CultureInfo.InvariantCulture);

    private async Task RunAsync(int rounds)
    {
        await StartInstancesAsync();
        Assert.Equal(Limit, await CountAdmittedAsync("calm"));
        var duringMove = CountAdmittedAsync("moving");
        await cluster.Nodes[0].SpreadAsync(parts: 3);
        Assert.Equal(Limit, await duringMove);

        for (var round = 0; round < rounds; round++)
        {
            await StartInstancesAsync();
            await DisturbLeadersAsync(round);
        }

        Assert.Equal(0, await CountAdmittedAsync("calm"));
        Assert.Equal(Limit, await CountAdmittedAsync("spread"));
        var (terms, holds) = (HoldsOf("leader"), HoldsOf("pair"));
        output.WriteLine($"{terms.Length} terms, {holds.Length} holds of the semaphore");
        Assert.InRange(terms.Length, rounds, int.MaxValue);
        Assert.All(terms.Zip(terms.Skip(1)), pair => Assert.True(pair.First.To < pair.Second.From, $"these terms overlap: {pair}"));
        Assert.Equal(2, holds.Max(hold => holds.Count(other => other.From <= hold.From && hold.From <= other.To)));
    }

    /// <summary>Pauses or kills the leading instance and the leading node, until another instance leads.</summary>
    private async Task DisturbLeadersAsync(int round)
    {
        await using var keva = new KevaClient(Addresses);
        var leader = await Eventually.ResultOfAsync(() => keva.GetLockHolderAsync("leader"), "an instance leads");
        var (instance, node) = (instances[leader.Name!], await cluster.LeaderAsync());
        var admitted = CountAdmittedAsync($"round{round}");
        KevaProcess[] victims = [instance, node.Process];
        KevaProcess[][] choices = [[instance], [node.Process], victims, []];
        var paused = choices[round % choices.Length];
        Array.ForEach(paused, victim => victim.Send(UnixSignal.Stop));
        await Task.WhenAll(victims.Except(paused).Select(victim => victim.KillAsync()));

        var disturbed = Stopwatch.GetTimestamp();
        await Eventually.BecomesTrueAsync(
            () => HoldsOf("leader").Any(term => term.Fence > leader.Fence && term.To > disturbed)
                && HoldsOf("pair").Any(hold => hold.From > disturbed),
            "another instance leads, and the semaphore serves");
        Array.ForEach(paused, victim => victim.Send(UnixSignal.Continue));
        if (!node.IsRunning)
        {
            node.Start();
        }

        if (instance.HasExited)
        {
            instances.Remove(leader.Name!);
        }

        await cluster.WaitUntilReadyAsync();
        Assert.InRange(await admitted, 0, Limit);
    }

    private async Task StartInstancesAsync()
    {
        while (instances.Count < 3)
        {
            var url = $"http://127.0.0.1:{FreePorts.Next()}";
            instances[url] = KevaProcess.Start(["contend", url, Addresses], cluster.DirectoryPath, program: ApplicationCluster.ProgramPath);
            started.Add(instances[url]);
        }

        await Task.WhenAll(instances.Keys.Select(
            url => Eventually.BecomesTrueAsync(async () => await GetAsync(url) == HttpStatusCode.NotFound, $"{url} listens")));
    }

    private async Task<int> CountAdmittedAsync(string partition) =>
        (await Task.WhenAll(instances.Keys.SelectMany(url => Enumerable.Repeat($"{url}/{partition}", Limit)).Select(GetAsync)))
        .Count(status => status == HttpStatusCode.OK);

    private async Task<HttpStatusCode?> GetAsync(string url)
    {
        try
        {
            using var answer = await http.GetAsync(url);
            return answer.StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    /// <summary>The first and the last moment of each holder, in the order of the fences. All processes share the clock.</summary>
    private (long Fence, long From, long To)[] HoldsOf(string name) =>
    [
        .. started
            .SelectMany(instance => instance.Output.Split('\n')
                .Select(line => line.Split(' '))
                .Where(words => words is [_, _, _, "held"] && words[0] == name)
                .GroupBy(words => Number(words[1]), words => Number(words[2])))
            .Select(moments => (moments.Key, moments.Min(), moments.Max()))
            .Order(),
    ];
}
