using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Etcd;

/// <summary>A node with etcd's port that the tests of a class share.</summary>
public sealed class EtcdNode(IMessageSink sink) : IAsyncLifetime
{
    internal ClusterUnderTest Cluster { get; private set; } = null!;

    public async Task InitializeAsync() => Cluster = await EtcdConnection.StartClusterAsync(new SinkOutput(sink), size: 1);

    public async Task DisposeAsync() => await Cluster.DisposeAsync();
}
