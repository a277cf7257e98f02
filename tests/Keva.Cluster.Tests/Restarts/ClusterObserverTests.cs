using Keva.Cli.Commands.Restarts;
using Keva.Cli.Connection;
using Keva.Cluster.Tests.CommandLine;
using Keva.Tests;

namespace Keva.Cluster.Tests.Restarts;

[Trait(Tier.Name, Tier.Quick)]
public sealed class ClusterObserverTests
{
    [Fact]
    public async Task A_restart_that_is_interrupted_while_it_asks_for_the_permit_takes_its_request_back()
    {
        using var interrupt = new CancellationTokenSource();
        await using var node = new StubHttpServer(Interrupt, headers: "Keva-Node: n1\r\n");
        using var cluster = new ClusterObserver(new NodeAddress(new Uri(node.Url), node.Url));
        var wait = new PermitWait(TimeSpan.MaxValue, TimeSpan.MaxValue);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster.TakePermitAsync(wait, interrupt.Token));

        Assert.Equal(2, node.Requests.Count);

        string Interrupt(string request)
        {
            interrupt.Cancel();
            return """{"granted":false,"reason":"the leader has not answered yet"}""";
        }
    }
}
