using Keva.Cluster.Tests.Harness;
using Xunit.Sdk;

namespace Keva.Cluster.Tests.Etcd;

/// <summary>A node with etcd's port that the tests of a class share.</summary>
public sealed class EtcdNode(IMessageSink sink) : IAsyncLifetime
{
    internal ClusterUnderTest Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Cluster = await EtcdConnection.StartClusterAsync(new SinkOutput(sink), size: 1);

    public async ValueTask DisposeAsync() => await Cluster.DisposeAsync();
}
