using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Keva.Cluster.Tests.Application;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.ServiceDiscovery;

namespace Keva.Cluster.Tests.Extensions;

/// <summary>Three processes of a service, and a caller that never stops calling them by name.</summary>
public sealed class ServiceDiscoveryStoryTests(ITestOutputHelper output) : IAsyncLifetime
{
    private static readonly TimeSpan SessionTime = TimeSpan.FromSeconds(5);

    private readonly List<KevaProcess> instances = [];
    private readonly ConcurrentDictionary<int, bool> answered = new();
    private ClusterUnderTest cluster = null!;
    private ServiceProvider caller = null!;
    private int calls;

    public async ValueTask InitializeAsync()
    {
        cluster = await ClusterUnderTest.StartAsync(output);
        caller = new ServiceCollection().AddSingleton<IConfiguration>(new ConfigurationBuilder().Build())
            .AddKevaClient(ClientSide.AddressesOf(cluster.Nodes))
            .AddKevaServiceDiscovery(options => options.SessionTime = SessionTime)
            .ConfigureHttpClientDefaults(http => http.UseSocketsHttpHandler((handler, _) => handler.UseProxy = false))
            .BuildServiceProvider();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var instance in instances)
        {
            output.WriteLine(instance.Output);
            await instance.DisposeAsync();
        }

        await caller.DisposeAsync();
        await cluster.DisposeAsync();
    }

    [FactOnLinux]
    [Trait(Tier.Name, Tier.Release)]
    public Task No_call_fails_in_a_rolling_restart_an_outage_or_a_restore() => RunAsync(minCalls: 2000, outage: 2 * SessionTime);

    [FactOnLinux]
    [Trait(Tier.Name, Tier.Search)]
    public Task No_call_fails_in_a_minute_without_Keva() => RunAsync(minCalls: 10_000, outage: TimeSpan.FromMinutes(1));

    private async Task RunAsync(int minCalls, TimeSpan outage)
    {
        await cluster.Nodes[0].DoAsync("spread", "--parts", "3", "--force", "--yes");
        KevaProcess[] running = [StartInstance(), StartInstance(), StartInstance()];
        await WaitForEndpointsAsync(3);
        using var stop = new CancellationTokenSource();
        var calling = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => CallAsync(stop.Token)));
        for (var i = 0; i < running.Length; i++)
        {
            running[i].Send(UnixSignal.Terminate);
            await running[i].WaitForEndAsync();
            var id = (running[i] = StartInstance()).Id;
            var wanted = minCalls * (i + 1) / running.Length;
            await Eventually.BecomesTrueAsync(() => calling.IsFaulted || (answered.ContainsKey(id) && calls >= wanted), "calls go on");
        }

        Array.ForEach(cluster.Nodes, node => node.Pause());
        await Task.WhenAny(calling, Task.Delay(outage));
        Array.ForEach(cluster.Nodes, node => node.Resume());
        await WaitForRegistrationsAsync(running, times: 2);
        await RestoreAsync();
        await WaitForRegistrationsAsync(running, times: 3);
        await stop.CancelAsync();
        await calling;

        // The caller believes Keva again once two session times have passed.
        await running[0].KillAsync();
        await WaitForEndpointsAsync(2);
        var killed = Stopwatch.StartNew();
        await running[1].KillAsync();
        await WaitForEndpointsAsync(1);
        output.WriteLine($"{calls} calls; a killed instance was gone after {killed.Elapsed}");
        Assert.InRange(killed.Elapsed, TimeSpan.Zero, TimeLimit.OfSeconds(SessionTime.TotalSeconds + 2));
    }

    private async Task RestoreAsync()
    {
        var (first, backup) = (cluster.Nodes[0], Path.Combine(cluster.DirectoryPath, "backup"));
        await Eventually.BecomesTrueAsync(async () => (await first.OperateAsync("backup", backup)).ExitCode == 0, "a backup is written");
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        first.Wipe();
        await KevaProcess.RunAsync("restore", backup, "--working-directory", first.DataDirectory, "--node-identity", first.Name);
        first.Start();
        await first.WaitUntilReadyAsync();
    }

    private static Task WaitForRegistrationsAsync(KevaProcess[] running, int times) => Eventually.BecomesTrueAsync(
        () => running.All(instance => instance.Output.Split("is registered as").Length > times), "the instances register again");

    private KevaProcess StartInstance()
    {
        string[] arguments = ["serve", ClientSide.AddressesOf(cluster.Nodes), SessionTime.ToString("c")];
        instances.Add(KevaProcess.Start(arguments, program: ApplicationCluster.ProgramPath));
        return instances[^1];
    }

    private Task WaitForEndpointsAsync(int count) => Eventually.BecomesTrueAsync(
        async () => (await caller.GetRequiredService<ServiceEndpointResolver>().GetEndpointsAsync("http://orders", default)).Endpoints
            .Count(endpoint => endpoint.EndPoint is UriEndPoint) == count,
        $"the caller knows {count} endpoints");

    private async Task CallAsync(CancellationToken stop)
    {
        using var http = caller.GetRequiredService<IHttpClientFactory>().CreateClient();
        while (!stop.IsCancellationRequested)
        {
            answered[int.Parse(await http.GetStringAsync("http://orders/", CancellationToken.None), CultureInfo.InvariantCulture)] = true;
            Interlocked.Increment(ref calls);

            // The pause leaves the nodes some processor time.
            await Task.Delay(TimeSpan.FromMilliseconds(4), CancellationToken.None);
        }
    }
}
