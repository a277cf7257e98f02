using Akka.Actor;
using Akka.Hosting;
using Keva.Node.Base;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group;
using Keva.Node.Routing;
using Keva.Raft.Messages;
using Keva.Store.Commands;

namespace Keva.Node.Membership.Stops;

/// <summary>
/// Asks for this node's stop permit: writes a <see cref="StopIntent"/> into group 0, and waits for the leader's answer. The permit is a
/// record in group 0, too. So only one member has it at a time, and it survives an election.
/// </summary>
/// <param name="main">Group 0.</param>
/// <param name="names">The names that the desired state counts; null if the node has no desired state.</param>
internal sealed class StopPermits(
    IKeyStore main,
    IReadOnlyActorRegistry actors,
    ClusterViewHolder views,
    SpaceReadiness readiness,
    NumberedNames? names,
    TimeProvider clock)
{
    private const string NoAnswerYet = "the leader has not answered yet";

    private static readonly TimeSpan AnswerTimeout = 4 * StopArbiterActor.Interval;

    // A request takes several seconds while the cluster has no leader.
    private static readonly TimeSpan RefusalLifetime = TimeSpan.FromSeconds(8);

    // A disk that takes longer to store the answer counts as stalled.
    private static readonly TimeSpan MaxAnswerDelay = TimeSpan.FromSeconds(8);

    private readonly Lock gate = new();

    // The latest requests of supervisors. Guarded by the gate.
    private readonly List<Task> requests = [];

    private volatile StopWait? wait;
    private volatile OpenIntent? unanswered;
    private volatile Refusal? lastRefusal;
    private volatile bool wasAsked;

    /// <summary>Why this node's supervisor is kept waiting; null if no supervisor waits.</summary>
    public string? WaitReason => lastRefusal is { } refusal && Now - refusal.At < RefusalLifetime ? refusal.Reason : null;

    /// <summary>Whether a supervisor waits to stop this node in any case.</summary>
    public bool IsTerminating => wait?.IsAlive(Now) == true;

    private TimeSpan Now => clock.GetElapsedTime(0);

    /// <summary>Asks once, for a supervisor. The supervisor repeats its request until the node may stop.</summary>
    public Task<StopAnswer> AskAsync(StopKind kind)
    {
        var request = RequestAsync(kind);
        lock (gate)
        {
            requests.RemoveAll(earlier => earlier.IsCompleted);
            requests.Add(request);
        }

        return request;
    }

    /// <summary>From now on, status counts this node as gone, and a learner may take over its vote.</summary>
    public void Announce() => TellConsensus(AnnounceStop.Instance);

    /// <summary>Asks once, for a node that is stopping already.</summary>
    /// <param name="minVoters">See <see cref="StopIntent.MinVoters"/>.</param>
    public Task<StopAnswer> AskToLeaveAsync(int minVoters) =>
        AskLeaderAsync(new StopIntent(StopKind.Leave, TimeSpan.Zero, MinVoters: minVoters));

    /// <summary>Deletes this node's permit and intent from before its restart. Returns false if the caller must try again.</summary>
    public async Task<bool> ReturnFormerAsync()
    {
        var view = readiness.AddTo(views.Current);
        if (!view.IsReady || view.FindMember(view.Self)?.Standing != MemberStanding.Serves)
        {
            return false;
        }

        // A ready node has applied all that it wrote before its restart.
        var records = await MemberRecords.ReadAsync(main, ReadConsistency.Stale);
        if (wasAsked)
        {
            return true;
        }

        return records is not null && await WriteAsync(records.ToWithdraw(views.Current.SelfName)) is null;
    }

    /// <summary>The node will not stop after all.</summary>
    public async Task<KevaFailure?> ReturnAsync()
    {
        // A request that is under way would otherwise take the permit, and announce the stop, after the cancellation.
        await WhenRequestsEnd();
        wait = null;
        unanswered = null;
        lastRefusal = null;
        TellConsensus(CancelStop.Instance);
        var records = await MemberRecords.ReadAsync(main, ReadConsistency.Linearizable);
        if (records is null)
        {
            return new KevaFailure(KevaError.NoLeader, "The cluster does not answer. The permit expires within a minute.");
        }

        return await WriteAsync(records.ToCancel(views.Current.SelfName));
    }

    private async Task<StopAnswer> RequestAsync(StopKind kind)
    {
        wasAsked = true;
        var answer = kind == StopKind.Restart ? await AskLeaderAsync(new StopIntent(kind, TimeSpan.Zero)) : await TerminateAsync(kind);
        if (answer.Outcome == StopOutcome.Unanswered && NeedsNoPermit())
        {
            answer = new StopAnswer(
                StopOutcome.Stop, $"the disk of {views.Current.SelfName} takes no writes, and the cluster serves without it");
        }

        if (answer.IsGranted || answer.Outcome == StopOutcome.AwaitRemoval)
        {
            Announce();
        }

        lastRefusal = answer.IsGranted ? null : new Refusal(answer.Reason, Now);
        return answer;
    }

    private Task WhenRequestsEnd()
    {
        lock (gate)
        {
            return Task.WhenAll(requests);
        }
    }

    // A node that has not entered a cluster has nobody to tell.
    private void TellConsensus(object message)
    {
        if (actors.TryGet<RaftActor>(out var consensus))
        {
            consensus.Tell(message, ActorRefs.NoSender);
        }
    }

    private async Task<StopAnswer> TerminateAsync(StopKind kind)
    {
        var records = await MemberRecords.ReadAsync(main, ReadConsistency.Stale);
        var now = Now;
        var current = wait is { } known && known.IsAlive(now) ? known.AfterRequest(views.Current, now) : StopWait.Begin(now);
        wait = current;
        if (current.FindReasonNotToWait(views.Current, names, records?.Desired) is { } reason)
        {
            return new StopAnswer(StopOutcome.Stop, reason);
        }

        var answer = await AskLeaderAsync(new StopIntent(kind, current.Waited));
        wait = current.AfterAnswer(answer);
        return answer;
    }

    private async Task<StopAnswer> AskLeaderAsync(StopIntent intent)
    {
        var self = views.Current.SelfName;

        // A new intent would overwrite an answer that is still on its way. A node with a slow disk would then never read one.
        var awaitsAnswer = unanswered is { } open && open.Kind == intent.Kind && Now - open.WrittenAt < MaxAnswerDelay;
        if (!awaitsAnswer)
        {
            unanswered = null;
            var written = await main.TransactAsync(MemberRecords.ToAsk(self, intent with { Objection = FindObjection() }));
            if (written.Error is { } failure)
            {
                // The caller has asked for no write, so a doubt about one would only confuse it.
                var reason = failure.Error == KevaError.OutcomeUnknown ? NoAnswerYet : failure.Message;
                return new StopAnswer(StopOutcome.Unanswered, reason);
            }

            unanswered = new OpenIntent(intent.Kind, Now);
        }

        // This node has applied its write, so it cannot read the answer to an earlier intent.
        if (await Polling.UntilAsync(ReadAnswerAsync, read => read is not null, AnswerTimeout, clock) is not { } answer)
        {
            return new StopAnswer(StopOutcome.Unanswered, NoAnswerYet);
        }

        unanswered = null;
        return answer;

        async Task<StopAnswer?> ReadAnswerAsync()
        {
            var recorded = (await MemberRecords.ReadAsync(main, ReadConsistency.Stale))?.IntentOf(self);
            return recorded?.Kind == intent.Kind ? recorded.Answer : null;
        }
    }

    private string? FindObjection()
    {
        var view = views.Current;
        var health = views.Evaluate(view).Overall;
        if (health.Main.UnusableCertificates.Length > 0)
        {
            return $"{view.SelfName} has an unusable certificate";
        }

        return health.Relays.Contains(view.SelfName, StringComparer.Ordinal) ? $"{view.SelfName} relays for a broken link" : null;
    }

    // A node whose disk takes no writes cannot apply the leader's answer. It needs none, because no other member counts on it.
    private bool NeedsNoPermit()
    {
        var view = views.Current;
        return views.Evaluate(view).Overall.MayStop
            .Any(member => member.Id == view.Self && member.Standing is MemberStanding.DiskFull or MemberStanding.DiskStalls);
    }

    private async Task<KevaFailure?> WriteAsync(Transaction? change) => change is null ? null : (await main.TransactAsync(change)).Error;

    private sealed record OpenIntent(StopKind Kind, TimeSpan WrittenAt);

    private sealed record Refusal(string Reason, TimeSpan At);
}
