using Xunit.Sdk;

namespace Keva.Cluster.Tests.Harness;

/// <summary>A class fixture: all tests of the class use one cluster of <see cref="SharedClusters"/>, each with keys of its own.</summary>
public abstract class SharedClusterFixture(IMessageSink sink, int size) : IAsyncLifetime
{
    internal ClusterUnderTest Cluster { get; private set; } = null!;

    /// <summary>The addresses of all nodes, in the format that clients accept.</summary>
    internal string Addresses => ClientSide.AddressesOf(Cluster.Nodes);

    public virtual async ValueTask InitializeAsync() => Cluster = await SharedClusters.BorrowAsync(new SinkOutput(sink), size);

    public virtual async ValueTask DisposeAsync() => await Cluster.DisposeAsync();
}

public sealed class ThreeSharedNodes(IMessageSink sink) : SharedClusterFixture(sink, size: 3);
