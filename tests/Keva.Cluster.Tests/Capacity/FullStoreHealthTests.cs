using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Released;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Keva.Cluster.Tests.Capacity;

public sealed class FullStoreHealthTests(ITestOutputHelper output)
{
    [Fact]
    public Task An_application_that_may_only_read_is_degraded_while_a_space_is_full() => FillAndEmptyAsync(program: null);

    [FactIfCommit(Releases.Neighbour)]
    public async Task The_health_check_notices_a_full_node_of_the_previous_release() =>
        await FillAndEmptyAsync(await Releases.ProgramOfAsync(Releases.Neighbour));

    private async Task FillAndEmptyAsync(string? program)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, ["store.max-bytes=1MiB"], program: program);
        var node = cluster.Nodes[0];
        await cluster.CreateSpacesAsync("orders/");
        await FullStoreSteps.UntilRefusedAsync([node], "orders/", 8192);
        var secret = await node.DoAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory);
        await using var admin = new KevaClient(new KevaClientOptions { Addresses = node.Url, Token = secret.Trim() });
        var token = await admin.Operations.CreateTokenAsync("reader", ["read:orders/*"]);
        await using var services = new ServiceCollection().AddLogging()
            .AddKevaClient(options => (options.Addresses, options.Token) = (node.Url, token))
            .AddHealthChecks().AddKeva(timeout: Eventually.Deadline).Services.BuildServiceProvider();

        await BecomesAsync(HealthStatus.Degraded);
        await admin.DeletePrefixAsync("orders/");
        await BecomesAsync(HealthStatus.Healthy);

        Task BecomesAsync(HealthStatus status) => Eventually.BecomesTrueAsync(
            async () => (await services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status == status, $"it is {status}");
    }
}
