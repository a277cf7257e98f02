using System.Collections.Immutable;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Raft.Roles;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Rules;

/// <summary>
/// Checks the properties in figure 3.2 of Ongaro's dissertation, and what must be on disk before a message is sent (figure 3.1). The checks
/// run after every step of any server, and do not trust what a server says about others.
/// </summary>
/// <param name="holds">Whether the disk of a member contains an entry.</param>
/// <param name="start">The entry after which the group's log begins.</param>
internal sealed class RaftRules(Func<NodeId, EntryId, bool> holds, EntryId start = default)
{
    private readonly Dictionary<Term, (NodeId Server, int Incarnation)> leaderOf = [];
    private readonly Dictionary<(NodeId Voter, Term Term), NodeId> voteOf = [];
    private readonly Dictionary<(NodeId Candidate, Term Term), HashSet<NodeId>> preVoters = [];
    private readonly HashSet<(NodeId Candidate, Term Term)> candidacies = [];
    private readonly Dictionary<EntryId, ulong> historyOf = new() { [EntryId.Zero] = 0, [start] = 0 };
    private readonly List<LogEntry> committed = [];
    private readonly SortedDictionary<Term, EntryId> lastCommittedIn = [];

    /// <summary>Called for each entry when a server commits it for the first time, in order.</summary>
    public Action<LogEntry>? OnCommitted { get; init; }

    /// <summary>Called when entries in a server's log were replaced, with their number.</summary>
    public Action<ICheckedServer, int>? OnOverwritten { get; init; }

    /// <summary>The rules for members.</summary>
    public required ConfigurationRules Configurations { get; init; }

    public LogIndex Committed => start.Index + committed.Count;

    public int Elections => leaderOf.Count;

    public LogEntry CommittedAt(LogIndex index) => committed[(int)(index - start.Index) - 1];

    /// <summary>Call this whenever a server has done something.</summary>
    public void Check(ICheckedServer server)
    {
        Require(server.Core.Contradictions == 0, "no message contradicts its receiver", $"{server.Name} in term {server.Core.Term}");
        var core = server.Core;
        CheckLogMatching(server, core.Log);
        if (!ReferenceEquals(core.Configuration, server.CheckedConfiguration))
        {
            Configurations.CheckActive(server);
        }

        if (core.Role == RoleKind.Leader)
        {
            CheckElection(server, core);
            Configurations.CheckLeader(server);
        }

        CheckCommitted(server, core);
        var durable = IdAt(core.Log, core.Log.DurableIndex);
        Require(server.HoldsDurably(durable), "durability", $"{server.Name} takes {durable} for durable, but its disk does not hold it");
    }

    /// <summary>Call this when a server sends a message.</summary>
    public void OnSent(ICheckedServer server, NodeId to, RaftMessage message)
    {
        var durable = server.DurableHardState;
        if (message is not (PreVoteRequest or PreVoteResponse { Granted: true }))
        {
            Require(
                durable.Term >= message.Term,
                "term durable before it is spoken of",
                $"{server.Name} sends {message} but has {durable} on disk");
        }

        switch (message)
        {
            case PreVoteResponse { Granted: true }:
                RecordPreVote(server.Id, to, message.Term);
                break;
            case VoteResponse { Granted: true }:
                CountVote(server, message.Term, to);
                Require(
                    durable.Term > message.Term || durable.VotedFor == to,
                    "vote durable before it leaves",
                    $"{server.Name} votes for {to} in term {message.Term} but has {durable} on disk");
                break;
            case VoteRequest request:
                CountVote(server, message.Term, server.Id);

                // Check only the first request. A later one may leave when the candidate has won, and has changed the voters.
                Require(
                    !candidacies.Add((server.Id, message.Term)) || request.LeadershipTransfer || HasPreVoteQuorum(server, message.Term),
                    "pre-vote before an election",
                    $"{server.Name} stands in term {message.Term} although no majority would vote for it");
                Require(
                    durable.Term > message.Term || durable.VotedFor == server.Id,
                    "vote durable before it leaves",
                    $"{server.Name} stands in term {message.Term} but has {durable} on disk");
                break;
            case AppendEntriesAccepted accepted when server.Core.Term == message.Term && accepted.MatchIndex <= server.Core.Log.LastIndex:
                var log = server.Core.Log;
                Require(
                    accepted.MatchIndex <= log.Start.Index || server.HoldsDurably(IdAt(log, accepted.MatchIndex)),
                    "entries durable before they are acknowledged",
                    $"{server.Name} acknowledges up to {accepted.MatchIndex}");
                break;
            case InstallSnapshotResponse { Installed: true } installed when durable.Term == message.Term:
                Require(
                    server.HoldsDurably(installed.Snapshot),
                    "snapshot durable before it is acknowledged",
                    $"{server.Name} acknowledges the snapshot of {installed.Snapshot}");
                break;
        }
    }

    /// <summary>Checks that a server votes only once in a term, also across restarts (§3.4).</summary>
    private void CountVote(ICheckedServer server, Term term, NodeId candidate) =>
        Require(
            voteOf.TryAdd((server.Id, term), candidate) || voteOf[(server.Id, term)] == candidate,
            "one vote in a term",
            $"{server.Name} votes in term {term} for {voteOf[(server.Id, term)]} and for {candidate}");

    /// <summary>Remembers who has granted a pre-vote to whom (§9.6). A candidate also votes for itself.</summary>
    private void RecordPreVote(NodeId voter, NodeId candidate, Term term)
    {
        if (!preVoters.TryGetValue((candidate, term), out var voters))
        {
            preVoters[(candidate, term)] = voters = [];
        }

        voters.Add(voter);
    }

    private bool HasPreVoteQuorum(ICheckedServer candidate, Term term)
    {
        var voters = preVoters.GetValueOrDefault((candidate.Id, term));
        bool HasPreVoted(NodeId voter) => voter == candidate.Id || voters?.Contains(voter) == true;
        return IsMajority(candidate, HasPreVoted);
    }

    private void CheckElection(ICheckedServer server, RaftCore core)
    {
        var leader = (server.Id, server.Incarnation);
        if (!leaderOf.TryAdd(core.Term, leader))
        {
            Require(
                leaderOf[core.Term] == leader, "election safety", $"term {core.Term} is led by {leaderOf[core.Term]} and by {server.Name}");
            return;
        }

        Require(
            server.DurableHardState.Term >= core.Term,
            "a vote counts once it is durable",
            $"{server.Name} leads term {core.Term} but has {server.DurableHardState} on disk");

        bool HasVoted(NodeId voter) => voter == server.Id || voteOf.GetValueOrDefault((voter, core.Term)) == server.Id;
        Require(
            IsMajority(server, HasVoted),
            "elected by a majority",
            $"{server.Name} leads term {core.Term} without the votes of a majority of {ConfigurationRules.Describe(core.Configuration)}");

        // Leader Completeness (§3.6.3): if an entry was committed in a term, the leaders of all later terms have it. The check skips terms
        // after the leader's own: a server may learn late that it was elected, when a later leader has already committed something.
        foreach (var (term, last) in lastCommittedIn)
        {
            if (term < core.Term && last.Index > core.Log.Start.Index)
            {
                Require(
                    core.Log.Contains(last),
                    "leader completeness",
                    $"{server.Name} leads term {core.Term} without {last}, committed in term {term}");
            }
        }
    }

    // Log Matching: two logs with the same entry id have the same history up to that entry. So store one history for each id.
    private void CheckLogMatching(ICheckedServer server, RaftLog log)
    {
        var mirror = server.Mirror;
        if (mirror.Start == log.Start && mirror.Last == log.LastEntry)
        {
            return;
        }

        mirror.DropTo(log.Start);
        Require(
            historyOf.TryGetValue(log.Start, out var startHistory),
            "log matching",
            $"the log of {server.Name} starts at {log.Start}, which never was an entry");
        var same = mirror.CommonWith(log);
        var overwritten = mirror.RemoveAfter(same);
        if (overwritten > 0)
        {
            OnOverwritten?.Invoke(server, overwritten);
        }

        var history = same == log.Start.Index ? startHistory : historyOf[mirror[same]];
        for (var index = same.Next(); index <= log.LastIndex; index = index.Next())
        {
            var entry = log[index];
            history = PayloadHash.Append(history, entry.Term.Value, PayloadHash.Of(entry.Payload.Span));
            Require(
                historyOf.TryAdd(entry.Id, history) || historyOf[entry.Id] == history,
                "log matching",
                $"{server.Name} holds {entry.Id} with another history than somebody before");
            Configurations.OnHeld(server, mirror.Last, entry);
            mirror.Add(entry.Id);
        }

        Configurations.CheckActive(server);
    }

    private void CheckCommitted(ICheckedServer server, RaftCore core)
    {
        var log = core.Log;
        Require(
            log.CommitIndex >= server.CheckedCommit,
            "commit index",
            $"that of {server.Name} went back from {server.CheckedCommit} to {log.CommitIndex}");
        for (var index = LogIndex.Max(server.CheckedCommit.Next(), log.Start.Index); index <= log.CommitIndex; index = index.Next())
        {
            var id = IdAt(log, index);
            if (index <= Committed)
            {
                Require(
                    id == start || (index > start.Index && CommittedAt(index).Id == id),
                    "state machine safety",
                    $"{server.Name} takes {id} for committed, but at this index it was another entry");
                continue;
            }

            Require(index == Committed.Next(), "commit in order", $"{server.Name} commits {id} after {Committed}");
            Require(
                IsMajority(server, voter => holds(voter, id)),
                "commit by majority",
                $"{server.Name} commits {id}, "
                + $"but the disks of a majority of {ConfigurationRules.Describe(core.Configuration)} do not hold it");

            if (core.Role == RoleKind.Leader && index == log.CommitIndex)
            {
                Require(
                    id.Term == core.Term,
                    "commit by current term",
                    $"{server.Name} leads term {core.Term} and commits {id} without an entry of its own term (§3.6.2)");
            }

            committed.Add(log[index]);
            lastCommittedIn[core.Term] = id;
            Configurations.OnEntryCommitted(log[index]);
            OnCommitted?.Invoke(log[index]);
        }

        server.CheckedCommit = log.CommitIndex;
        server.CheckedConfiguration = core.Configuration;
    }

    // Uses the configuration of the server (§4.1). Later in the same step, the server may have begun to use another one, so the one before
    // counts, too. In a check of commits, the server is a leader, because a leader is always the first to commit an entry.
    private static bool IsMajority(ICheckedServer server, Func<NodeId, bool> isCounted) =>
        IsMajority(server.Core.Configuration, isCounted) || (server.CheckedConfiguration is { } before && IsMajority(before, isCounted));

    /// <summary>
    /// Whether the nodes that <paramref name="isCounted"/> accepts are a majority. During a change of voters, a majority of the old voters
    /// is needed, too (§4.3). Learners never count (§4.2.1).
    /// </summary>
    public static bool IsMajority(ClusterConfiguration configuration, Func<NodeId, bool> isCounted) =>
        IsMajority(configuration.Voters, isCounted) && (!configuration.IsJoint || IsMajority(configuration.OutgoingVoters, isCounted));

    private static bool IsMajority(ImmutableArray<NodeId> voters, Func<NodeId, bool> isCounted) =>
        voters.Count(isCounted) > voters.Length / 2;

    private static EntryId IdAt(RaftLog log, LogIndex index) => new(index, log.TermAt(index)!.Value);
}
