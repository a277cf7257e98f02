using System.Diagnostics;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Queues;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Keva.Cluster.Tests.Released;

/// <summary>Today's packages beside the nodes and workers of the release before.</summary>
public sealed class NeighbourApplicationTests(ITestOutputHelper output)
{
    [FactIfCommit(Releases.Neighbour)]
    public async Task An_old_worker_runs_recurring_and_traced_jobs_and_the_health_check_works_with_an_old_node()
    {
        var program = await Releases.ProgramOfAsync(Releases.Neighbour);
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, program: program);
        var node = cluster.Nodes[0];
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddKevaClient(node.Url).AddKevaQueue<string>("mail")
            .AddKevaRecurringJob("mail", "tick", "* * * * * *", _ => "tick");
        builder.Services.AddHealthChecks().AddKeva(timeout: Eventually.Deadline);
        using var host = builder.Build();
        var keva = host.Services.GetRequiredService<KevaClient>();
        var health = host.Services.GetRequiredService<HealthCheckService>();
        await keva.SetAsync($"queue/mail/jobs/1.00-{ActivityTraceId.CreateRandom()}-{ActivitySpanId.CreateRandom()}-01", "traced");
        await host.StartAsync();
        await Eventually.BecomesTrueAsync(
            async () => (await host.Services.GetRequiredService<KevaQueue<string>>().CountAsync()).Ready > 1, "a recurring job is added");
        await host.StopAsync();

        var worked = await KevaProcess.RunAsync(
            ["queue", "work", "mail", "--address", node.Url, "--until-empty", "--", "cat"], program: program);

        Assert.StartsWith("traced\"tick\"", worked.Output, StringComparison.Ordinal);
        Assert.Equal("queue/mail/schedules/tick", (await keva.WaitForKeysAsync("queue/", 1))[0].Key);
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);
        await node.DoAsync("token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory);
        await Eventually.BecomesTrueAsync(
            async () => (await health.CheckHealthAsync()).Status == HealthStatus.Unhealthy, "the check fails");
    }
}
