using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Queues;

/// <summary>A node that the tests of a class share. Each test has its own queue.</summary>
public sealed class QueueNode(IMessageSink sink) : IAsyncLifetime
{
    private ClusterUnderTest cluster = null!;

    internal NodeUnderTest Node => cluster.Nodes[0];

    internal KevaClient Client { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        cluster = await ClusterUnderTest.StartAsync(new SinkOutput(sink), size: 1);
        Client = new KevaClient(Node.Url);
    }

    public async Task DisposeAsync()
    {
        await Client.DisposeAsync();
        await cluster.DisposeAsync();
    }
}
