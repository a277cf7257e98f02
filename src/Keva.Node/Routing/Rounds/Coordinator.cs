using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Raft;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Rounds;
using Keva.Store.Spaces;

namespace Keva.Node.Routing.Rounds;

/// <summary>
/// Gathers the requests that span Raft groups while this node leads group 0, and runs one <see cref="Round"/> at a time. It keeps nothing
/// that must survive it: only group 0's log decides, and <see cref="HoldRecovery"/> ends the holds that a coordinator leaves behind.
/// </summary>
/// <param name="maxBytes">The limit for a round's requests, and the limit for its votes.</param>
internal sealed class Coordinator(IRoundPorts ports, GatewayOptions options, int maxBytes, RoundStatistics statistics)
{
    private const int MaxWaiting = 16_384;

    private readonly Participants participants = new(ports, options.LeaderWait);
    private readonly List<RoundRequest> waiting = [];
    private readonly HashSet<UInt128> expiring = [];
    private Round? round;
    private long unansweredBytes;

    public bool IsIdle => round is null && waiting.Count == 0 && participants.Decided.IsEmpty;

    // A session's end outlasts an election in a participant, and still answers before its request times out.
    private TimeSpan SessionPatience => options.LeaderWait / 2;

    /// <summary>Takes a transaction that spans groups, or a write that has met a held key. Call <see cref="Proceed"/> next.</summary>
    public void Add(ClientWrite write, Action<WriteOutcome> answer)
    {
        var bytes = write.Command.ContentBytes;
        var isFull = waiting.Count >= MaxWaiting || (unansweredBytes > 0 && unansweredBytes + bytes > options.MaxQueuedBytes);
        if (isFull || write.OnlyInTerm != ports.LedTerm || write.Command is not (Transaction or SetCommand or DeleteCommand))
        {
            answer(WriteOutcome.Failed(isFull ? RoundErrors.Busy : RoundErrors.NoCoordinator));
            return;
        }

        unansweredBytes += bytes;
        waiting.Add(new RoundRequest(write.Command, ports.Now, outcome =>
        {
            unansweredBytes -= bytes;
            answer(outcome);
        }));
    }

    /// <summary>Ends the session, unless it is renewed before the decision.</summary>
    public void Expire(ReadOnlyMemory<byte> sessionKey)
    {
        if (SystemKeys.IsSession(sessionKey.Span, out var session) && expiring.Add(session))
        {
            var end = Transaction.Of(TransactionStep.Delete(sessionKey));
            waiting.Add(new RoundRequest(end, ports.Now, _ => expiring.Remove(session)) { Expired = session });
        }
    }

    /// <summary>Call this regularly, before <see cref="Proceed"/>.</summary>
    public void Tick()
    {
        participants.Decided.FailLate();
        participants.Probe();
        statistics.SilentGroups = [.. participants.Silent];
        waiting.RemoveAll(FailIfLate);
    }

    /// <summary>Call this after requests or answers have arrived.</summary>
    public void Proceed()
    {
        if (round is { IsOver: true })
        {
            statistics.CountRound(round.IsCommitted);
            waiting.InsertRange(0, round.Postponed);
            round = null;
        }

        if (ports.LedTerm is not { } term)
        {
            waiting.ForEach(request => request.Fail(RoundErrors.NoCoordinator));
            waiting.Clear();
        }
        else if (round is null && waiting.Count > 0)
        {
            round = Begin(term);
        }

        round?.Proceed();
    }

    private Round? Begin(Term term)
    {
        var next = new Round(ports, participants, term, maxBytes);
        waiting.RemoveAll(request => FailIfLate(request) || (!IsBlocked(request) && (TrySendAlone(request) || TryAdd(next, request))));
        next.Prepare();
        return next.IsEmpty ? null : next;
    }

    private bool FailIfLate(RoundRequest request)
    {
        var isLate = ports.Now - request.Arrived >= options.LeaderWait;
        if (isLate)
        {
            request.Fail(request.BlockedBy is { } group ? RoundErrors.Needs(group) : RoundErrors.Busy);
        }

        return isLate;
    }

    // Many requests may wait for a dead group, and must not cost each round much time.
    private bool IsBlocked(RoundRequest request) =>
        request.BlockedBy is { } group && participants.SilentFor(group) is { } time && (!request.EndsSession || time < SessionPatience);

    /// <summary>
    /// A write within one group needs no round. Sent now, it enters the group's log after the last hold has ended, and before the next one
    /// begins. So a hot key starves nobody.
    /// </summary>
    private bool TrySendAlone(RoundRequest request)
    {
        var layout = ports.Table.Layout;
        if (request.EndsSession || Shares.SpanGroups(layout, request.Transaction))
        {
            return false;
        }

        var owner = layout.OwnerOf(request.Transaction.FirstKey.Span);
        ports.Write(owner, new ClientWrite(request.Command, WriteRouting.Forward), request.Answer);
        return true;
    }

    /// <summary>Returns false if the request must go on waiting.</summary>
    private bool TryAdd(Round next, RoundRequest request)
    {
        if (!next.HasCapacityFor(request))
        {
            return false;
        }

        var division = new Shares(ports.Table, ports.Main);
        if (Validate(request, division) is { } failure)
        {
            request.Fail(failure);
            return true;
        }

        var shares = division.Divide(request.Transaction);
        shares.Remove(RaftGroup.MainName);
        var skipped = shares.Where(share => RoundRequest.IsOptional(share.Value) && IsGone(share.Key)).Select(share => share.Key).ToList();
        skipped.ForEach(group => shares.Remove(group));
        request.BlockedBy = shares.Keys.FirstOrDefault(group => participants.SilentFor(group) is not null);
        if (request.BlockedBy is null)
        {
            next.Add(request, shares, skipped);
        }

        return request.BlockedBy is null;
    }

    private bool IsGone(string group) => ports.Table.IsInRepair || participants.SilentFor(group) >= SessionPatience;

    private KevaFailure? Validate(RoundRequest request, Shares division)
    {
        if (request.Bytes > maxBytes || request.Prefixes > Round.MaxPrefixes)
        {
            return request.Bytes > maxBytes ? RoundErrors.TooLarge(maxBytes) : RoundErrors.TooManyPrefixes;
        }

        // The mover announces a slice in group 0 first. No round holds its keys from then on, so rounds cannot starve a move.
        return division.HasClosedKeys(request.Transaction) ? KevaFailure.WrongGroup : null;
    }
}
