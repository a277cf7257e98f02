using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Raft;
using Keva.Store.Commands;
using Keva.Store.Rounds;
using Keva.Store.Spaces;

namespace Keva.Node.Routing.Rounds;

/// <summary>One two-phase commit of a batch of requests. It answers each request, or leaves it for a later round.</summary>
/// <param name="term">Only the leader of this term may decide. So a coordinator that was paused cannot commit old requests.</param>
/// <param name="maxBytes">The limit for the requests, and the limit for the votes.</param>
internal sealed class Round(IRoundPorts ports, Participants participants, Term term, int maxBytes)
{
    public const int MaxPrefixes = 128;

    private const int MaxBatchBytes = 256 * 1024;

    private readonly long number = ports.Main.Counter.Open;
    private readonly TimeSpan began = ports.Now;
    private readonly OrderedDictionary<RoundRequest, string[]> requests = [];
    private readonly SortedDictionary<string, Ballot> ballots = new(StringComparer.Ordinal);
    private readonly SortedSet<string> skipped = new(StringComparer.Ordinal);
    private long bytes;
    private int prefixes;
    private bool hasVotingEnded;

    public bool IsEmpty => requests.Count == 0;

    public bool IsOver { get; private set; }

    public bool IsCommitted { get; private set; }

    /// <summary>The requests that had no effect, and need another round.</summary>
    public List<RoundRequest> Postponed { get; } = [];

    private RoundRequest? OnlyRequest => requests.Count == 1 ? requests.GetAt(0).Key : null;

    public bool HasCapacityFor(RoundRequest request) => IsEmpty
        || (!request.MustRunAlone
            && !requests.GetAt(0).Key.MustRunAlone
            && bytes + request.Bytes <= Math.Min(maxBytes, MaxBatchBytes)
            && prefixes + request.Prefixes <= MaxPrefixes);

    /// <param name="shares">The request's share for each participant.</param>
    /// <param name="without">The groups without which the request's sessions end.</param>
    public void Add(RoundRequest request, IReadOnlyDictionary<string, Transaction> shares, IEnumerable<string> without)
    {
        foreach (var (group, share) in shares)
        {
            if (!ballots.TryGetValue(group, out var ballot))
            {
                ballots[group] = ballot = new Ballot(ports.Table.GroupNamed(group).Number);
            }

            ballot.Shares.Add(share);
        }

        requests.Add(request, [.. shares.Keys]);
        skipped.UnionWith(without);
        bytes += request.Bytes;
        prefixes += request.Prefixes;
    }

    public void Prepare()
    {
        foreach (var (group, ballot) in ballots)
        {
            // The groups share the limit evenly, until they have said what they need.
            var limit = (maxBytes / ballots.Count) + (OnlyRequest?.VoteBytes?.GetValueOrDefault(group) ?? 0);
            ports.Write(group, new RoundCommand.Prepare(number, limit, ballot.Shares), outcome => OnVote(group, ballot, outcome));
        }
    }

    /// <summary>Decides the round once each group has voted or has timed out.</summary>
    public void Proceed()
    {
        if (hasVotingEnded || ballots.Any(one => !one.Value.HasAnswered && ports.Now - began < participants.TimeoutOf(one.Key)))
        {
            return;
        }

        hasVotingEnded = true;
        foreach (var (group, _) in ballots.Where(one => !one.Value.HasAnswered))
        {
            participants.OnSilent(group);
        }

        // The votes count a prefix's keys before any session has ended, so sessions end last.
        RoundRequest[] ready =
            [.. requests.Where(one => Admit(one.Key, one.Value)).Select(one => one.Key).OrderBy(request => request.EndsSession)];
        if (ready.Length == 0)
        {
            Abort();
        }
        else
        {
            Decide(ready);
        }
    }

    private static bool IsFull(KevaFailure? failure) => failure?.Error is KevaError.StoreFull or KevaError.DiskFull;

    private void OnVote(string group, Ballot ballot, WriteOutcome outcome)
    {
        if (hasVotingEnded)
        {
            return;
        }

        ballot.HasAnswered = true;
        ballot.Failure = outcome.Error;
        ballot.Leader = outcome.SpaceLeader;
        if (outcome is { Error: null, Transaction: { } result })
        {
            ballot.Vote = RoundCommand.Prepare.VoteIn(result);
            ballot.Bytes = RoundCommand.Prepare.VoteBytesIn(result);
            participants.OnVoted(group, ports.Now - began);
        }
        else if (outcome.Error is not { IsHeld: true } && !IsFull(outcome.Error))
        {
            participants.OnSilent(group);
        }
    }

    /// <summary>Returns whether the request has all its votes. If not, refuses or postpones the request.</summary>
    private bool Admit(RoundRequest request, string[] groups)
    {
        if (request == OnlyRequest)
        {
            request.VoteBytes = ballots.ToDictionary(one => one.Key, one => one.Value.Bytes, StringComparer.Ordinal);
            if (ballots.Values.Sum(ballot => (long)ballot.Bytes) > maxBytes)
            {
                request.Fail(RoundErrors.TooLarge(maxBytes));
                return false;
            }
        }

        if (groups.FirstOrDefault(group => ballots[group].Vote is null) is not { } missing)
        {
            return true;
        }

        var isTooLarge = ballots[missing] is { HasAnswered: true, Failure: null };
        request.MustRunAlone |= isTooLarge;
        request.BlockedBy = isTooLarge ? null : missing;
        RefuseOrPostpone(request, ballots[missing].Failure);
        return false;
    }

    private void RefuseOrPostpone(RoundRequest request, KevaFailure? failure)
    {
        if (IsFull(failure) && request == OnlyRequest)
        {
            request.Fail(failure!);
            return;
        }

        request.MustRunAlone |= IsFull(failure);
        Postponed.Add(request);
    }

    private void Decide(RoundRequest[] ready)
    {
        var votes = ballots.Values.Where(ballot => ballot.Vote is not null).Select(ballot => new GroupVote(ballot.Group, ballot.Vote!));
        var transactions = ready.Where(request => request.Expired is null).Select(request => request.Transaction);
        var decide = new RoundCommand.Decide(number, maxBytes, [.. votes], [.. transactions])
        {
            Expired = [.. ready.Select(request => request.Expired).OfType<UInt128>()],
            Silent = [.. skipped],
        };
        var write = new ClientWrite(decide.ToTransaction(), WriteRouting.Forward) { OnlyInTerm = term };
        ports.Write(RaftGroup.MainName, write, outcome => OnDecided(ready, outcome));
    }

    private void OnDecided(RoundRequest[] ready, WriteOutcome outcome)
    {
        if (outcome.Transaction?.Decided is not { } results)
        {
            Array.ForEach(ready, request => OnUndecided(request, outcome.Error!));
            Abort();
            return;
        }

        IsCommitted = true;
        End();
        foreach (var (request, (revision, result)) in ready.Where(request => request.Expired is null).Zip(results))
        {
            // The leader of the first key shows a client that it can gain from reading the layout.
            var first = ballots.GetValueOrDefault(ports.Table.Layout.OwnerOf(request.Transaction.FirstKey.Span));
            var answer = new WriteOutcome(TransactionRefusals.FailureOf(result), revision, false, default)
            {
                Transaction = result,
                SpaceLeader = first?.Leader ?? NodeId.None,
            };
            participants.Decided.Add(number, result.HasChanged ? requests[request] : [], request, answer);
        }

        foreach (var expiry in ready.Where(request => request.Expired is not null))
        {
            expiry.Answer(outcome);
        }
    }

    private void OnUndecided(RoundRequest request, KevaFailure failure)
    {
        if (IsFull(failure))
        {
            RefuseOrPostpone(request, failure);
        }
        else
        {
            request.Fail(failure.Error is KevaError.OutcomeUnknown or KevaError.Busy ? failure : RoundErrors.NoCoordinator);
        }
    }

    private void Abort() => ports.Write(RaftGroup.MainName, new RoundCommand.Abort(number), _ => End());

    private void End()
    {
        IsOver = true;
        foreach (var group in ballots.Keys)
        {
            participants.Resolve(group);
        }
    }

    private sealed class Ballot(uint group)
    {
        public uint Group => group;

        public List<Transaction> Shares { get; } = [];

        public bool HasAnswered { get; set; }

        public NodeId Leader { get; set; }

        public KevaFailure? Failure { get; set; }

        public Vote? Vote { get; set; }

        public int Bytes { get; set; }
    }
}
