using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Xunit.Sdk;

namespace Keva.Cluster.Tests.Queues;

/// <summary>A node that the tests of a class share. Each test has its own queue.</summary>
public sealed class QueueNode(IMessageSink sink) : SharedClusterFixture(sink, size: 1)
{
    internal NodeUnderTest Node => Cluster.Nodes[0];

    internal KevaClient Client { get; private set; } = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        Client = new KevaClient(Node.Url);
    }

    public override async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await base.DisposeAsync();
    }
}
