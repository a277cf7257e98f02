using Akka.Configuration;
using Akka.Coordination;
using Akka.Event;
using Keva.Client;
using Keva.Coordination;

namespace Keva.Tests.AkkaPlugins;

/// <summary>An owner of a lease in a process of its own, with its own clock.</summary>
internal sealed class LeaseOwner : IDisposable
{
    public static readonly TimeSpan HeartbeatTimeout = TimeSpan.FromSeconds(10);
    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan OperationTimeout = TimeSpan.FromSeconds(3);

    private readonly KevaClient client;

    public LeaseOwner(HttpMessageHandler cluster, TimeProvider clock, string name = "a", string lease = "app-akka-sbr")
    {
        client = new KevaClient(new KevaClientOptions { Handler = cluster }, clock);
        Lease = new KevaLease(
            new LeaseSettings(lease, name, new TimeoutSettings(HeartbeatInterval, HeartbeatTimeout, OperationTimeout), Config.Empty),
            client,
            clock,
            NoLogger.Instance);
    }

    public KevaLease Lease { get; }

    /// <summary>The exceptions reported when the owner lost the lease.</summary>
    public List<Exception> Losses { get; } = [];

    public Task<bool> AcquireAsync() => Lease.Acquire(Losses.Add);

    public void Dispose() => client.Dispose();
}
