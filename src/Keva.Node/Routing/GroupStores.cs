using System.Runtime.CompilerServices;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>Gives each Raft group a store of its own, which sends requests to that group without routing them.</summary>
/// <param name="cluster">Group 0.</param>
/// <param name="timeout">How long a request waits until this node knows the route to a space.</param>
/// <param name="open">Given the route to a space, creates the store for that space's keys.</param>
internal sealed class GroupStores(
    IKeyStore cluster, SpaceDirectory directory, TimeSpan timeout, TimeProvider clock, Func<SpaceRoute, IKeyStore> open)
    : IGroupRevisions
{
    private readonly ConditionalWeakTable<SpaceRoute, IKeyStore> spaces = [];

    public IKeyStore Main => cluster;

    /// <summary>The views of group 0.</summary>
    public required ClusterViewHolder Views { get; init; }

    /// <summary>Returns the store that watches keys in all groups together. It serves nothing else.</summary>
    public required Func<KeyValueService> Merges { get; init; }

    /// <summary>Null if no list keeps its moment.</summary>
    public MomentKeepers? Keepers { get; init; }

    /// <summary>Returns null if the wait for a route times out.</summary>
    public async ValueTask<IKeyStore?> GetAsync(RaftGroup group)
    {
        if (group.Record is not { } space)
        {
            return cluster;
        }

        var route = directory.Find(space) ?? await directory.WaitForRouteAsync(space, timeout, clock);
        return route is null ? null : spaces.GetOrAdd(route, open);
    }

    public async Task<ListOutcome> ListAsync(RaftGroup group, KeyRange range, ReadConsistency consistency) =>
        await GetAsync(group) is { } store
            ? await store.ListAsync(range, consistency)
            : new ListOutcome { Error = KevaFailure.NoRoute, Served = consistency };

    /// <summary>If the replica that gave the page lacks a kept moment, returns the page of a replica that has it.</summary>
    public async Task<ListOutcome> OrFromOtherReplicaAsync(ListOutcome page, RaftGroup group, KeyRange range, ReadConsistency consistency)
    {
        if (page.Error?.Error != KevaError.Compacted || range is not { KeepsMoment: true, Revision: > 0 } || Keepers is null)
        {
            return page;
        }

        var other = await Keepers.AskOthersAsync(group, range, consistency);
        return other is null ? page : other with { Served = page.Served, Age = page.Age };
    }

    public Task<ReadOutcome> ReadRevisionAsync(RaftGroup group, ReadConsistency consistency) =>
        GetKeyAsync(group, SystemKeys.Spaces, consistency);

    public async Task<ReadOutcome> GetKeyAsync(RaftGroup group, ReadOnlyMemory<byte> key, ReadConsistency consistency) =>
        await GetAsync(group) is { } store
            ? await store.GetAsync(key, consistency)
            : ReadOutcome.Failed(KevaFailure.NoRoute, consistency);

    public async Task<KevaFailure?> AdvanceAsync(RaftGroup group, long revision)
    {
        var failure = (await WriteAsync(group, new WriteRequest(new AdvanceCommand(revision)))).Error;

        // Only reads advance a group, and their clients have nothing to doubt.
        return failure?.Error == KevaError.OutcomeUnknown ? new KevaFailure(KevaError.NotReady, "no answer came in time") : failure;
    }

    public Task<WriteOutcome> TransactAsync(RaftGroup group, Transaction transaction, WriteRouting routing = WriteRouting.Forward) =>
        WriteAsync(group, new WriteRequest(transaction, routing));

    public async Task<WriteOutcome> WriteAsync(RaftGroup group, WriteRequest request) =>
        await GetAsync(group) is { } store ? await store.WriteAsync(request) : WriteOutcome.Failed(KevaFailure.NoRoute);
}
