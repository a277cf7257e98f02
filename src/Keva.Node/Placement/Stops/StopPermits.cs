using System.Text;
using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Placement.Removals;
using Keva.Node.Routing;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Placement.Stops;

/// <summary>
/// Lets one member stop at a time. The permit is a record in group 0, which a node takes with a conditional write. So the leader grants it
/// only once, and it survives an election. A node returns the permit when it serves again. Otherwise the permit expires, and by then the
/// cluster's health shows that the node is down.
/// </summary>
/// <param name="main">Group 0.</param>
internal sealed class StopPermits(IKeyValueStore main, ClusterViewHolder views, SpaceReadiness readiness, TimeProvider clock)
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private const int MinVotersToSpareOne = 3;

    // A caller repeats its request every second.
    private static readonly TimeSpan RequestLifetime = TimeSpan.FromSeconds(20);

    // Longer than an election.
    private static readonly TimeSpan MaxOutage = TimeSpan.FromSeconds(10);

    private volatile Termination? termination;
    private volatile bool wasAsked;

    /// <summary>Whether the desired state has no place for this node. The node then stops only after the leader has removed it.</summary>
    public bool IsSurplus { get; set; }

    /// <summary>The number in the desired state; 0 if there is none.</summary>
    public int DesiredMembers { get; set; }

    /// <param name="isTerminating">Whether the node must stop in any case. It then waits only if waiting can help.</param>
    public async Task<StopPermitModel> AskAsync(bool isTerminating)
    {
        wasAsked = true;
        if (isTerminating && FindReasonNotToWait() is { } reason)
        {
            return new StopPermitModel(Granted: true, reason);
        }

        var self = views.Current.SelfName;
        var failure = isTerminating ? (await main.TransactAsync(Transaction.Of(Set(KeyOf(self), [], RequestLifetime)))).Error : null;
        if (failure is not null || await ReadAsync(ReadConsistency.Linearizable) is not { } records)
        {
            return StopRules.NeedsNoPermit(views.Current)
                ? new StopPermitModel(Granted: true, $"the disk of {self} takes no writes, and the cluster serves without it")
                : new StopPermitModel(Granted: false, failure?.Message ?? "the cluster does not answer");
        }

        if (isTerminating && StopRules.IsShutdown(views.Current, records))
        {
            return new StopPermitModel(Granted: true, "all running members are stopping");
        }

        return isTerminating && IsSurplus
            ? new StopPermitModel(Granted: false, $"the leader has yet to remove {self}; see keva cluster status")
            : StopRules.FindObstacle(views.Current, records) ?? await TakeAsync(self, records);
    }

    /// <summary>Returns what this node has held before its restart. Returns false if the caller must try again.</summary>
    public async Task<bool> ReturnFormerAsync()
    {
        var view = readiness.AddTo(views.Current);
        if (!view.IsReady || view.FindMember(view.Self)?.Standing != MemberStanding.Serves)
        {
            return false;
        }

        // A ready node has applied all that it wrote before its restart.
        var records = await ReadAsync(ReadConsistency.Stale);
        return wasAsked || (records is not null && await DeleteOwnAsync(records) is null);
    }

    /// <summary>The node will not stop after all.</summary>
    public async Task<KevaFailure?> ReturnAsync() => await ReadAsync(ReadConsistency.Linearizable) is { } records
        ? await DeleteOwnAsync(records)
        : new KevaFailure(KevaError.NoLeader, "The cluster does not answer. The permit expires within a minute.");

    /// <summary>
    /// Removes a running member while that member has the permit. Otherwise another member could stop at the same moment, and the smaller
    /// cluster could lack its majority. Returns null if another member has the permit.
    /// </summary>
    public async Task<RemovalEnded?> GuardRemovalAsync(string member, Func<Task<RemovalEnded?>> remove)
    {
        if (await ReadAsync(ReadConsistency.Linearizable) is not { } records
            || StopRules.FindOtherHolder(views.Current, records, member) is not null
            || await WritePermitAsync(member, records) is not { Error: null, Transaction.Succeeded: true } taken)
        {
            return null;
        }

        var ended = await remove();
        if (ended is { Failure.Error: KevaError.QuorumAtRisk } && records.Holder != member)
        {
            await main.TransactAsync(
                new Transaction([Condition.RevisionIs(SystemKeys.Stops, taken.Revision)], [TransactionStep.Delete(SystemKeys.Stops)], []));
        }

        return ended;
    }

    /// <summary>Returns null if the records cannot be read.</summary>
    public async Task<StopRecords?> ReadAsync(ReadConsistency consistency)
    {
        var page = await main.ListAsync(new KeyRange { Prefix = SystemKeys.Stops, WithValues = true }, consistency);
        if (page.Error is not null)
        {
            return null;
        }

        var names = page.Keys.Select(record => Encoding.UTF8.GetString(record.Key.Span[SystemKeys.Stops.Length..])).ToArray();
        return names is ["", .. var terminating]
            ? new StopRecords(Encoding.UTF8.GetString(page.Keys[0].Value.Span), page.Keys[0].ModRevision, terminating)
            : new StopRecords(Holder: null, Revision: 0, names);
    }

    private static byte[] KeyOf(string name) => [.. SystemKeys.Stops.Span, .. Encoding.UTF8.GetBytes(name)];

    private static TransactionStep Set(ReadOnlyMemory<byte> key, byte[] value, TimeSpan lifetime) =>
        TransactionStep.Set(key, value) with { TimeToLive = (long)lifetime.TotalMilliseconds };

    private string? FindReasonNotToWait()
    {
        var (view, now) = (views.Current, clock.GetElapsedTime(0));
        var current = termination is { } known && now - known.AskedAt < RequestLifetime ? known : new(now, now);
        var serves = view.Health is { HasLeader: true, HasMajority: not false };
        termination = current = current with { AskedAt = now, ServedAt = serves ? now : current.ServedAt };
        return view switch
        {
            _ when !view.IsMember(view.Self) || view.Health.Voters == 0 => $"{view.SelfName} takes no part in a cluster",
            _ when now - current.ServedAt >= MaxOutage => $"{view.SelfName} belongs to no majority",

            // While a cluster shrinks, this node may still see the former desired state. It must stay until it is removed.
            _ when Math.Max(view.Health.Voters, DesiredMembers) < MinVotersToSpareOne && !IsSurplus =>
                "a cluster with fewer than three voters can never spare one",
            _ => null,
        };
    }

    private async Task<WriteOutcome> WritePermitAsync(string holder, StopRecords records) => await main.TransactAsync(new Transaction(
        [Condition.RevisionIs(SystemKeys.Stops, records.Revision)], [Set(SystemKeys.Stops, Encoding.UTF8.GetBytes(holder), Lifetime)], []));

    private async Task<StopPermitModel> TakeAsync(string self, StopRecords records)
    {
        var outcome = await WritePermitAsync(self, records);
        return outcome is { Error: null, Transaction.Succeeded: true }
            ? new StopPermitModel(Granted: true, $"the cluster can spare {self}")
            : new StopPermitModel(Granted: false, outcome.Error?.Message ?? "another member was faster");
    }

    private async Task<KevaFailure?> DeleteOwnAsync(StopRecords records)
    {
        var self = views.Current.SelfName;
        var request = TransactionStep.Delete(KeyOf(self));
        var change = records.Holder != self ? Transaction.Of(request) : new Transaction(
            [Condition.RevisionIs(SystemKeys.Stops, records.Revision)], [TransactionStep.Delete(SystemKeys.Stops), request], [request]);
        return records.Holder == self || records.Terminating.Contains(self, StringComparer.Ordinal)
            ? (await main.TransactAsync(change)).Error
            : null;
    }

    private sealed record Termination(TimeSpan AskedAt, TimeSpan ServedAt);
}
