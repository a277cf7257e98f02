using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Watching;
using Keva.Serf;
using Keva.Store.Commands;

namespace Keva.Node.Hosting.Embedding;

/// <summary>
/// Forwards each call to the node. A host creates all hosted services before it starts any, so their constructors need these interfaces
/// before the node's own services exist.
/// </summary>
internal sealed class EmbeddedServices(KevaNode node) : IKeyValueStore, ISessionService, ILockService, IClusterService, IGossipService
{
    public ClusterView View => node.Store.View;

    public Task<WriteOutcome> SetAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, WriteRouting routing = WriteRouting.Forward) =>
        node.Store.SetAsync(key, value, routing);

    public Task<WriteOutcome> DeleteAsync(ReadOnlyMemory<byte> key, WriteRouting routing = WriteRouting.Forward) =>
        node.Store.DeleteAsync(key, routing);

    public Task<ReadOutcome> GetAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        node.Store.GetAsync(key, consistency);

    public Task<WriteOutcome> TransactAsync(Transaction transaction, WriteRouting routing = WriteRouting.Forward) =>
        node.Store.TransactAsync(transaction, routing);

    public Task<ListOutcome> ListAsync(KeyRange range, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        node.Store.ListAsync(range, consistency);

    public Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since = null, CancellationToken cancellation = default) =>
        node.Store.WatchAsync(prefix, since, cancellation);

    public Task<SessionOutcome> CreateAsync(TimeSpan? timeToLive = null) => node.Sessions.CreateAsync(timeToLive);

    public Task<SessionOutcome> RenewAsync(UInt128 session) => node.Sessions.RenewAsync(session);

    public Task<KevaFailure?> EndAsync(UInt128 session) => node.Sessions.EndAsync(session);

    public Task<LockOutcome> AcquireAsync(
        ReadOnlyMemory<byte> name, UInt128 session, TimeSpan wait, CancellationToken cancellation = default) =>
        node.Locks.AcquireAsync(name, session, wait, cancellation);

    public Task<WriteOutcome> ReleaseAsync(ReadOnlyMemory<byte> name, UInt128 session) => node.Locks.ReleaseAsync(name, session);

    public Task<KevaFailure?> LeaveAsync(bool force) => node.Cluster.LeaveAsync(force);

    public Task<KevaFailure?> RemoveAsync(string member, bool onlyIfFailed, bool force) =>
        node.Cluster.RemoveAsync(member, onlyIfFailed, force);

    public Task<KevaFailure?> TransferAsync(string? member) => node.Cluster.TransferAsync(member);

    public Task<GossipView> GetViewAsync(CancellationToken cancellation = default) => node.Gossip.GetViewAsync(cancellation);

    public Task SendEventAsync(
        string name, ReadOnlyMemory<byte> payload, bool coalesce = false, CancellationToken cancellation = default) =>
        node.Gossip.SendEventAsync(name, payload, coalesce, cancellation);

    public IAsyncEnumerable<QueryProgress> QueryAsync(
        string name, ReadOnlyMemory<byte> payload, QueryParameters parameters, CancellationToken cancellation = default) =>
        node.Gossip.QueryAsync(name, payload, parameters, cancellation);

    public Task<bool> ForceLeaveAsync(string member, bool prune, CancellationToken cancellation = default) =>
        node.Gossip.ForceLeaveAsync(member, prune, cancellation);

    public Task<GossipJoinOutcome> JoinAsync(
        IReadOnlyList<string> addresses, bool ignoreOldEvents, CancellationToken cancellation = default) =>
        node.Gossip.JoinAsync(addresses, ignoreOldEvents, cancellation);

    public Task<KeyOperationResult> InstallKeyAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation = default) =>
        node.Gossip.InstallKeyAsync(key, cancellation);

    public Task<KeyOperationResult> UseKeyAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation = default) =>
        node.Gossip.UseKeyAsync(key, cancellation);

    public Task<KeyOperationResult> RemoveKeyAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation = default) =>
        node.Gossip.RemoveKeyAsync(key, cancellation);

    public Task<KeyOperationResult> ListKeysAsync(CancellationToken cancellation = default) => node.Gossip.ListKeysAsync(cancellation);

    public Task<TimeSpan?> EstimateRoundTripAsync(string from, string to, CancellationToken cancellation = default) =>
        node.Gossip.EstimateRoundTripAsync(from, to, cancellation);

    public IAsyncEnumerable<GossipNews> WatchAsync(CancellationToken cancellation = default) => node.Gossip.WatchAsync(cancellation);

    public Task<GossipWatch> StartWatchingAsync(CancellationToken cancellation = default) => node.Gossip.StartWatchingAsync(cancellation);
}
