using System.Globalization;
using System.Text;
using Akka.Actor;
using Keva.Api;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Membership.Removals;
using Keva.Node.Routing;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Membership.Stops;

/// <summary>
/// Lets one member stop at a time. The permit is a record in group 0, which a node takes with a conditional write. So the leader grants it
/// only once, and it survives an election. A node returns the permit when it serves again. Otherwise the permit expires, and by then the
/// cluster's health shows that the node is down.
/// </summary>
/// <param name="main">Group 0.</param>
/// <param name="node">The parent of the node's actors.</param>
internal sealed class StopPermits(
    IKeyStore main, IActorRef node, ClusterViewHolder views, SpaceReadiness readiness, TimeProvider clock)
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private const int MinVotersToSpareOne = 3;
    private const string AllAreStopping = "all running members are stopping";

    // A caller repeats its request every second.
    private static readonly TimeSpan RequestLifetime = TimeSpan.FromSeconds(20);

    // Longer than one attempt at a removal, together with an election.
    private static readonly TimeSpan AnnouncementLifetime = TimeSpan.FromSeconds(30);

    // A request takes several seconds while the cluster has no leader.
    private static readonly TimeSpan RefusalLifetime = TimeSpan.FromSeconds(8);

    // Longer than an election.
    private static readonly TimeSpan MaxOutage = TimeSpan.FromSeconds(10);

    private volatile Termination? termination;
    private volatile Refusal? lastRefusal;
    private volatile bool wasAsked;
    private long lastRequest = long.MaxValue;

    /// <summary>The number in this node's desired state; 0 if there is none.</summary>
    public int DesiredMembers { get; set; }

    /// <summary>The names that the desired state counts; null if the node has no desired state.</summary>
    public NumberedNames? Names { get; set; }

    /// <summary>Why this node's supervisor is kept waiting; null if no supervisor waits.</summary>
    public string? WaitReason
    {
        get
        {
            var refusal = lastRefusal;
            if (refusal is null)
            {
                return null;
            }

            var age = clock.GetElapsedTime(0) - refusal.At;
            return age < RefusalLifetime ? refusal.Reason : null;
        }
    }

    private bool IsSurplus => Names?.IsSurplus(views.Current.SelfName, DesiredMembers) == true;

    public async Task<StopPermitModel> AskAsync(StopKind kind)
    {
        wasAsked = true;
        var answer = await DecideAsync(kind);
        lastRefusal = answer.Granted ? null : new Refusal(answer.Reason, clock.GetElapsedTime(0));
        return answer;
    }

    /// <summary>Deletes this node's permit and request from before its restart. Returns false if the caller must try again.</summary>
    public async Task<bool> ReturnFormerAsync()
    {
        var view = readiness.AddTo(views.Current);
        if (!view.IsReady || view.FindMember(view.Self)?.Standing != MemberStanding.Serves)
        {
            return false;
        }

        // A ready node has applied all that it wrote before its restart.
        var records = await ReadAsync(ReadConsistency.Stale);
        if (wasAsked)
        {
            return true;
        }

        if (records is null)
        {
            return false;
        }

        var failure = await DeleteOwnAsync(records);
        return failure is null;
    }

    /// <summary>The node will not stop after all.</summary>
    public async Task<KevaFailure?> ReturnAsync()
    {
        lastRefusal = null;
        var records = await ReadAsync(ReadConsistency.Linearizable);
        if (records is null)
        {
            return new KevaFailure(KevaError.NoLeader, "The cluster does not answer. The permit expires within a minute.");
        }

        return await DeleteOwnAsync(records);
    }

    /// <summary>
    /// Removes a running member while that member has the permit. Otherwise another member could stop at the same moment, and the smaller
    /// cluster could lack its majority. Returns null if another member has the permit.
    /// </summary>
    /// <param name="isStopping">
    /// Whether the member will stop soon in any case. If so, the removal does not wait for a holder that is already down, because that
    /// holder may never return.
    /// </param>
    public async Task<RemovalEnded?> GuardRemovalAsync(string member, Func<Task<RemovalEnded?>> remove, bool isStopping = false)
    {
        var records = await ReadAsync(ReadConsistency.Linearizable);
        if (records is null)
        {
            return null;
        }

        var holder = StopRules.FindOtherHolder(views.Current, records, member);
        if (holder is not null)
        {
            var mayIgnoreHolder = isStopping && holder.Standing == MemberStanding.Silent;
            if (!mayIgnoreHolder)
            {
                return null;
            }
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

    /// <summary>Tells the terminating members which of them the leader will remove. The leader repeats this while there are any.</summary>
    public Task AnnounceMembersAsync(int members)
    {
        var text = Encoding.UTF8.GetBytes(members.ToString(CultureInfo.InvariantCulture));
        return main.TransactAsync(Transaction.Of(Set(SystemKeys.DesiredMembers, text, AnnouncementLifetime)));
    }

    /// <summary>Returns null if the records cannot be read.</summary>
    public async Task<StopRecords?> ReadAsync(ReadConsistency consistency)
    {
        var page = await main.ListAsync(new KeyRange { Prefix = SystemKeys.Stops, WithValues = true }, consistency);
        if (page.Error is not null)
        {
            return null;
        }

        var requests = page.Keys.Where(record => record.Key.Length > SystemKeys.Stops.Length)
            .ToDictionary(record => NameIn(record.Key), record => record.ModRevision, StringComparer.Ordinal);
        var hasPermit = requests.Count < page.Keys.Count;
        if (!hasPermit)
        {
            return new StopRecords(Holder: null, Revision: 0, requests);
        }

        // The permit's key has no name after the prefix, so it sorts first.
        var permit = page.Keys[0];
        return new StopRecords(Encoding.UTF8.GetString(permit.Value.Span), permit.ModRevision, requests);
    }

    private static byte[] KeyOf(string name) => [.. SystemKeys.Stops.Span, .. Encoding.UTF8.GetBytes(name)];

    private static string NameIn(ReadOnlyMemory<byte> key) => Encoding.UTF8.GetString(key.Span[SystemKeys.Stops.Length..]);

    private static TransactionStep Set(ReadOnlyMemory<byte> key, byte[] value, TimeSpan lifetime) =>
        TransactionStep.Set(key, value) with { TimeToLive = (long)lifetime.TotalMilliseconds };

    private async Task<StopPermitModel> DecideAsync(StopKind kind)
    {
        var self = views.Current.SelfName;
        Termination? current = null;
        if (kind != StopKind.Restart)
        {
            current = TrackTermination(kind);
            if (FindReasonNotToWait(current) is { } reason)
            {
                return new StopPermitModel(Granted: true, reason);
            }
        }

        var mayBeShutdown = kind == StopKind.Shutdown || current?.Pod is not null;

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

        if (kind == StopKind.Shutdown && StopRules.IsShutdown(views.Current, records, since))
        {
            return new StopPermitModel(Granted: true, AllAreStopping);
        }

        if (current?.Pod is { } pod)
        {
            var answer = await DecideForPodAsync(pod, records, since);
            if (answer is not null)
            {
                return answer;
            }
        }

        if (StopRules.FindObstacle(views.Current, records) is { } obstacle)
        {
            return obstacle;
        }

        return await TakeAsync(self, records);
    }

    /// <summary>Returns null if the pod needs the ordinary permit.</summary>
    private async Task<StopPermitModel?> DecideForPodAsync(PodTermination pod, StopRecords records, long since)
    {
        var announced = await main.GetAsync(SystemKeys.DesiredMembers, ReadConsistency.Stale);
        var view = views.Current;
        var now = clock.GetElapsedTime(0);
        pod.Observe(view, records, since, now);
        if (pod.IsShutdown(view.SelfName, now))
        {
            return new StopPermitModel(Granted: true, AllAreStopping);
        }

        if (pod.AwaitsFirstPod)
        {
            return new StopPermitModel(Granted: false, $"{AllAreStopping}, but {Names!.Take(1)[0]} may only be restarting");
        }

        if (pod.IsTooEarly(now))
        {
            return new StopPermitModel(Granted: false, $"{view.SelfName} looks whether other members are stopping, too");
        }

        var isAnnounced = int.TryParse(announced.Value.Span, CultureInfo.InvariantCulture, out var members);
        var willBeRemoved = isAnnounced && Names!.IsSurplus(view.SelfName, members);
        if (!willBeRemoved && !pod.AwaitsDesiredState(view, records, IsSurplus, now))
        {
            return null;
        }

        // A learner that stays may need to take over this node's vote. Until then, the learner cannot lead, or this node cannot be removed.
        node.Tell(AnnounceStop.Instance, ActorRefs.NoSender);
        var reason = willBeRemoved
            ? $"the leader has yet to remove {view.SelfName}; see keva cluster status"
            : $"the desired state may have no place for {view.SelfName}, and can take 90 s to reach the leader";
        return new StopPermitModel(Granted: false, reason);
    }

    private StopPermitModel RefuseUnlessDiskFails(string problem)
    {
        var view = views.Current;
        return StopRules.NeedsNoPermit(view)
            ? new StopPermitModel(Granted: true, $"the disk of {view.SelfName} takes no writes, and the cluster serves without it")
            : new StopPermitModel(Granted: false, problem);
    }

    private string? FindReasonNotToWait(Termination current)
    {
        var view = views.Current;
        if (!view.IsMember(view.Self) || view.Health.Voters == 0)
        {
            return $"{view.SelfName} takes no part in a cluster";
        }

        // The other pods may have stopped already, and then no request succeeds.
        if (current.Pod?.IsShutdown(view.SelfName, current.AskedAt) == true)
        {
            return AllAreStopping;
        }

        if (current.AskedAt - current.ServedAt >= MaxOutage && current.Pod?.AwaitsFirstPod != true)
        {
            return $"{view.SelfName} belongs to no majority";
        }

        // While a cluster shrinks, this node may still see the former desired state. It must stay until it is removed.
        var isTooSmall = Math.Max(view.Health.Voters, DesiredMembers) < MinVotersToSpareOne;
        return isTooSmall && !IsSurplus ? "a cluster with fewer than three voters can never spare one" : null;
    }

    /// <summary>Continues the present termination with a further request, or begins a new one.</summary>
    private Termination TrackTermination(StopKind kind)
    {
        var now = clock.GetElapsedTime(0);
        var known = termination;
        if (known is not null && now - known.AskedAt >= RequestLifetime)
        {
            known = null;
        }

        var serves = views.Current.Health is { HasLeader: true, HasMajority: not false };
        var servedAt = now;
        if (!serves && known is not null)
        {
            servedAt = known.ServedAt;
        }

        PodTermination? pod = null;
        if (kind == StopKind.Termination && Names is { } names)
        {
            pod = known?.Pod ?? new PodTermination(names, now);
        }

        var current = new Termination(now, servedAt, pod);
        termination = current;
        return current;
    }

    private async Task<WriteOutcome> WritePermitAsync(string holder, StopRecords records)
    {
        var isUnchanged = Condition.RevisionIs(SystemKeys.Stops, records.Revision);
        var setPermit = Set(SystemKeys.Stops, Encoding.UTF8.GetBytes(holder), Lifetime);
        return await main.TransactAsync(new Transaction([isUnchanged], [setPermit], []));
    }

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
        var deleteRequest = TransactionStep.Delete(KeyOf(self));
        Transaction change;
        if (records.Holder == self)
        {
            var isUnchanged = Condition.RevisionIs(SystemKeys.Stops, records.Revision);
            var deletePermit = TransactionStep.Delete(SystemKeys.Stops);
            change = new Transaction([isUnchanged], [deletePermit, deleteRequest], [deleteRequest]);
        }
        else if (records.Requests.ContainsKey(self))
        {
            change = Transaction.Of(deleteRequest);
        }
        else
        {
            return null;
        }

        var outcome = await main.TransactAsync(change);
        return outcome.Error;
    }

    /// <param name="ServedAt">When a request last found this node in a majority.</param>
    /// <param name="Pod">Null unless the node has a desired state.</param>
    private sealed record Termination(TimeSpan AskedAt, TimeSpan ServedAt, PodTermination? Pod);

    private sealed record Refusal(string Reason, TimeSpan At);
}
