using System.Text;
using Akka.Actor;
using Keva.Api;
using Keva.Node.Consensus;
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
/// <param name="node">The parent of the node's actors.</param>
internal sealed class StopPermits(
    IKeyValueStore main, IActorRef node, ClusterViewHolder views, SpaceReadiness readiness, TimeProvider clock)
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private const int MinVotersToSpareOne = 3;

    // A caller repeats its request every second.
    private static readonly TimeSpan RequestLifetime = TimeSpan.FromSeconds(20);

    // A request takes several seconds while the cluster has no leader.
    private static readonly TimeSpan RefusalLifetime = TimeSpan.FromSeconds(8);

    // Longer than an election.
    private static readonly TimeSpan MaxOutage = TimeSpan.FromSeconds(10);

    private volatile Termination? termination;
    private volatile Refusal? lastRefusal;
    private volatile bool wasAsked;
    private long lastRequest = long.MaxValue;

    /// <summary>Whether the desired state has no place for this node. The node then stops only after the leader has removed it.</summary>
    public bool IsSurplus { get; set; }

    /// <summary>The number in the desired state; 0 if there is none.</summary>
    public int DesiredMembers { get; set; }

    /// <summary>Whether the node follows a desired state. The chart's pods cannot tell an uninstall from any other termination.</summary>
    public bool HasDesiredState { get; set; }

    /// <summary>Why this node's supervisor is kept waiting; null if no supervisor waits.</summary>
    public string? WaitReason =>
        lastRefusal is { } refusal && clock.GetElapsedTime(0) - refusal.At < RefusalLifetime ? refusal.Reason : null;

    public async Task<StopPermitModel> AskAsync(StopKind kind)
    {
        wasAsked = true;
        var answer = await DecideAsync(kind);
        lastRefusal = answer.Granted ? null : new Refusal(answer.Reason, clock.GetElapsedTime(0));
        return answer;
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
    public async Task<KevaFailure?> ReturnAsync()
    {
        lastRefusal = null;
        var records = await ReadAsync(ReadConsistency.Linearizable);
        return records is null
            ? new KevaFailure(KevaError.NoLeader, "The cluster does not answer. The permit expires within a minute.")
            : await DeleteOwnAsync(records);
    }

    /// <summary>
    /// Removes a running member while that member has the permit. Otherwise another member could stop at the same moment, and the smaller
    /// cluster could lack its majority. Returns null if another member has the permit.
    /// </summary>
    /// <param name="isStopping">
    /// Whether the member will stop soon in any case. It then does not wait for a holder that is down already, and may never return.
    /// </param>
    public async Task<RemovalEnded?> GuardRemovalAsync(string member, Func<Task<RemovalEnded?>> remove, bool isStopping = false)
    {
        var records = await ReadAsync(ReadConsistency.Linearizable);
        if (records is null)
        {
            return null;
        }

        var holder = StopRules.FindOtherHolder(views.Current, records, member);
        if (holder is not null && !(isStopping && holder.Standing == MemberStanding.Silent))
        {
            return null;
        }

        var taken = await WritePermitAsync(member, records);
        if (taken is not { Error: null, Transaction.Succeeded: true })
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

        // The permit has the key without a name, which comes first.
        var requests = page.Keys.Where(record => record.Key.Length > SystemKeys.Stops.Length)
            .ToDictionary(record => NameIn(record.Key), record => record.ModRevision, StringComparer.Ordinal);
        return requests.Count < page.Keys.Count
            ? new StopRecords(Encoding.UTF8.GetString(page.Keys[0].Value.Span), page.Keys[0].ModRevision, requests)
            : new StopRecords(Holder: null, Revision: 0, requests);
    }

    private static byte[] KeyOf(string name) => [.. SystemKeys.Stops.Span, .. Encoding.UTF8.GetBytes(name)];

    private static string NameIn(ReadOnlyMemory<byte> key) => Encoding.UTF8.GetString(key.Span[SystemKeys.Stops.Length..]);

    private static TransactionStep Set(ReadOnlyMemory<byte> key, byte[] value, TimeSpan lifetime) =>
        TransactionStep.Set(key, value) with { TimeToLive = (long)lifetime.TotalMilliseconds };

    private async Task<StopPermitModel> DecideAsync(StopKind kind)
    {
        if (kind != StopKind.Restart && FindReasonNotToWait() is { } reason)
        {
            return new StopPermitModel(Granted: true, reason);
        }

        var self = views.Current.SelfName;
        var mayBeShutdown = kind == StopKind.Shutdown || (kind == StopKind.Termination && HasDesiredState);

        // A request outlives the restart of its pod for a moment. So a pod counts only the pods that have asked again since it last asked.
        var since = kind == StopKind.Shutdown ? 0 : Volatile.Read(ref lastRequest);
        if (mayBeShutdown)
        {
            var recorded = await main.TransactAsync(Transaction.Of(Set(KeyOf(self), [], RequestLifetime)));
            if (recorded.Error is { } failure)
            {
                return RefuseUnlessDiskFails(failure.Message);
            }

            Volatile.Write(ref lastRequest, recorded.Revision);
        }

        var records = await ReadAsync(ReadConsistency.Linearizable);
        if (records is null)
        {
            return RefuseUnlessDiskFails("the cluster does not answer");
        }

        if (mayBeShutdown && StopRules.IsShutdown(views.Current, records, since))
        {
            return new StopPermitModel(Granted: true, "all running members are stopping");
        }

        if (kind != StopKind.Restart && IsSurplus)
        {
            // The leader may be able to remove this node only after a learner has taken its vote.
            node.Tell(AnnounceStop.Instance, ActorRefs.NoSender);
            return new StopPermitModel(Granted: false, $"the leader has yet to remove {self}; see keva cluster status");
        }

        return StopRules.FindObstacle(views.Current, records) ?? await TakeAsync(self, records);
    }

    private StopPermitModel RefuseUnlessDiskFails(string problem)
    {
        var view = views.Current;
        return StopRules.NeedsNoPermit(view)
            ? new StopPermitModel(Granted: true, $"the disk of {view.SelfName} takes no writes, and the cluster serves without it")
            : new StopPermitModel(Granted: false, problem);
    }

    private string? FindReasonNotToWait()
    {
        var view = views.Current;
        var outage = TrackOutage(view);
        if (!view.IsMember(view.Self) || view.Health.Voters == 0)
        {
            return $"{view.SelfName} takes no part in a cluster";
        }

        if (outage >= MaxOutage)
        {
            return $"{view.SelfName} belongs to no majority";
        }

        // While a cluster shrinks, this node may still see the former desired state. It must stay until it is removed.
        var isTooSmall = Math.Max(view.Health.Voters, DesiredMembers) < MinVotersToSpareOne;
        return isTooSmall && !IsSurplus ? "a cluster with fewer than three voters can never spare one" : null;
    }

    /// <summary>Returns for how long the waiting supervisor's requests have found this node without a majority.</summary>
    private TimeSpan TrackOutage(ClusterView view)
    {
        var now = clock.GetElapsedTime(0);
        var servedAt = now;
        var serves = view.Health is { HasLeader: true, HasMajority: not false };
        if (!serves && termination is { } known && now - known.AskedAt < RequestLifetime)
        {
            servedAt = known.ServedAt;
        }

        termination = new Termination(now, servedAt);
        return now - servedAt;
    }

    private async Task<WriteOutcome> WritePermitAsync(string holder, StopRecords records) => await main.TransactAsync(new Transaction(
        [Condition.RevisionIs(SystemKeys.Stops, records.Revision)], [Set(SystemKeys.Stops, Encoding.UTF8.GetBytes(holder), Lifetime)], []));

    private async Task<StopPermitModel> TakeAsync(string self, StopRecords records)
    {
        var outcome = await WritePermitAsync(self, records);
        return outcome is { Error: null, Transaction.Succeeded: true }
            ? new StopPermitModel(Granted: true, $"the cluster can spare {self}")
            : RefuseUnlessDiskFails(outcome.Error?.Message ?? "another member was faster");
    }

    private async Task<KevaFailure?> DeleteOwnAsync(StopRecords records)
    {
        var self = views.Current.SelfName;
        var request = TransactionStep.Delete(KeyOf(self));
        var change = records.Holder != self ? Transaction.Of(request) : new Transaction(
            [Condition.RevisionIs(SystemKeys.Stops, records.Revision)], [TransactionStep.Delete(SystemKeys.Stops), request], [request]);
        return records.Holder == self || records.Requests.ContainsKey(self)
            ? (await main.TransactAsync(change)).Error
            : null;
    }

    private sealed record Termination(TimeSpan AskedAt, TimeSpan ServedAt);

    private sealed record Refusal(string Reason, TimeSpan At);
}
