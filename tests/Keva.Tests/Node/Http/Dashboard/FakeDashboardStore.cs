using Keva.Node.Gateway;
using Keva.Node.Group.State;
using Keva.Tests.Store;

namespace Keva.Tests.Node.Http.Dashboard;

/// <summary>A store that a test fills. It lists keys in the same way as the store's actor.</summary>
internal sealed class FakeDashboardStore
{
    public StoreReplica Replica { get; } = new();

    /// <summary>Whether it answers.</summary>
    public bool IsAvailable { get; set; } = true;

    public Task<ListOutcome> ListAsync(KeyRange range) => Task.FromResult(
        IsAvailable
            ? KeyListing.Of(Replica.Machine, range)
            : new ListOutcome { Error = new KevaFailure(KevaError.Joining, "This node has no data yet.") });
}
