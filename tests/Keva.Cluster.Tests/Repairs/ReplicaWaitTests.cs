using Keva.Cli.Commands.Spaces;
using Keva.Cli.Connection;
using Keva.Cluster.Tests.CommandLine;

namespace Keva.Cluster.Tests.Repairs;

/// <summary>After its last step, a repair waits for new replicas.</summary>
public sealed class ReplicaWaitTests
{
    [Fact]
    public async Task A_failed_poll_does_not_fail_a_finished_repair()
    {
        await using var node = new StubHttpServer("""{"error":"refused","code":"forbidden"}""", "403 Forbidden", "Keva-Node: host1\r\n");
        using var connection = new NodeConnection(new NodeAddress(new Uri(node.Url), node.Url));

        Assert.Null(await Record.ExceptionAsync(() => new SpaceClient(connection).AwaitAllReplicasAsync(CancellationToken.None)));
        Assert.Contains(node.Requests, request => request.StartsWith("GET /v1/spaces", StringComparison.Ordinal));
    }
}
