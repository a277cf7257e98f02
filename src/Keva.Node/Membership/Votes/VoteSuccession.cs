using Keva.Node.Health;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Node.Membership.Votes;

/// <summary>
/// Gives the votes of group 0 to the nodes that run. A ready learner takes the vote of a voter that stops or is silent, and that voter
/// becomes a learner. Both happen in one joint change, because the cluster could lose its majority between two changes. A former
/// voter that returns gets its vote back in the same way.
/// </summary>
/// <param name="self">The leader.</param>
internal sealed class VoteSuccession(MembershipSettings settings, NodeId self)
{
    /// <summary>A voter that has announced no stop keeps its vote for this long. That is longer than an election or a reconnect.</summary>
    public static readonly TimeSpan MaxAbsence = TimeSpan.FromSeconds(3);

    private readonly Dictionary<NodeId, TimeSpan> absentSince = [];

    /// <summary>Whether a cluster with so many voters survives as many failures with one voter less.</summary>
    public static bool HasNeedlessVote(int voters) => voters > ClusterHealth.MinVoters && voters % 2 == 0;

    public void Reset() => absentSince.Clear();

    public void TrackAbsences(AutopilotState state)
    {
        var absent = state.Configuration.Voters.Where(voter => voter != self && !state.Answers(voter)).ToArray();
        foreach (var back in absentSince.Keys.Except(absent).ToArray())
        {
            absentSince.Remove(back);
        }

        foreach (var voter in absent)
        {
            absentSince.TryAdd(voter, state.Now);
        }
    }

    public bool IsAnyVoterAway(AutopilotState state) => absentSince.Count > 0 || state.Configuration.Voters.Any(state.Facts.IsStopping);

    /// <summary>The next change of votes; null if there is none.</summary>
    /// <param name="ready">The learners that have caught up.</param>
    public ConfigurationChange? Next(AutopilotState state, IReadOnlyList<NodeId> ready)
    {
        var voters = state.Configuration.Voters.ToList();
        var gone = FindGone(state);
        var successors = ready.ToList();
        while (FindSwap(state, voters, gone, successors) is { } swap)
        {
            voters.Remove(swap.Voter);
            gone.Remove(swap.Voter);
            voters.Add(swap.Learner);
            successors.Remove(swap.Learner);
        }

        if (gone.Count > 0 && HasNeedlessVote(voters.Count))
        {
            voters.Remove(gone[0]);
        }

        var demoted = state.Configuration.Voters.Except(voters).ToArray();
        if (demoted.Length == 0 || !CanCommit(state, voters))
        {
            return null;
        }

        return new ConfigurationChange([], [.. voters.Except(state.Configuration.Voters)], []) { Demote = [.. demoted] };
    }

    /// <summary>Gives a former voter the vote of a member that first voted later. Returns null if there is no such pair.</summary>
    /// <param name="ready">The learners that have caught up.</param>
    public ConfigurationChange? GiveBack(AutopilotState state, IReadOnlyList<NodeId> ready)
    {
        var voters = state.Configuration.Voters.ToList();
        var back = ready.SelectMany(learner => voters.Select(voter => new Swap(voter, learner)))
            .Where(swap => state.RankOf(swap.Learner) < state.RankOf(swap.Voter))
            .Where(swap => !LeavesLeaderZones(state, swap) && !MakesZoneCritical(state, voters, swap))
            .OrderByDescending(swap => IsInSameZone(state, swap))
            .ThenByDescending(swap => state.RankOf(swap.Voter))
            .FirstOrDefault();
        if (back is null || !CanCommit(state, [.. voters.Except([back.Voter]), back.Learner]))
        {
            return null;
        }

        return new ConfigurationChange([], [back.Learner], []) { Demote = [back.Voter] };
    }

    private static int VotersIn(AutopilotState state, List<NodeId> voters, string zone) =>
        zone.Length == 0 ? 0 : voters.Count(voter => state.ZoneOf(voter) == zone);

    private static bool IsInSameZone(AutopilotState state, Swap swap) => state.ZoneOf(swap.Voter) == state.ZoneOf(swap.Learner);

    /// <summary>Whether the cluster survives the loss of the learner's zone now, but would not after the swap.</summary>
    private static bool MakesZoneCritical(AutopilotState state, List<NodeId> voters, Swap swap)
    {
        var zone = state.ZoneOf(swap.Learner);
        var spare = (voters.Count - 1) / 2;
        return zone.Length > 0 && !IsInSameZone(state, swap) && VotersIn(state, voters, zone) == spare;
    }

    /// <summary>The voters that should lose their votes. Those that still answer come last.</summary>
    private List<NodeId> FindGone(AutopilotState state)
    {
        // Once a stopping voter has ended, the cluster may lack the majority for any change. So a stop ends the wait for absent voters.
        var voters = state.Configuration.Voters;
        var patience = voters.Any(state.Facts.IsStopping) ? TimeSpan.Zero : MaxAbsence;
        return [.. voters.Where(IsOverdue).Union(voters.Where(state.Facts.IsStopping))];

        bool IsOverdue(NodeId voter) => absentSince.TryGetValue(voter, out var since) && state.Now - since >= patience;
    }

    private Swap? FindSwap(AutopilotState state, List<NodeId> voters, List<NodeId> gone, List<NodeId> learners)
    {
        // With a vacancy, the learner would get a vote anyway, and a returning voter gets its vote back.
        var hasVacancy = voters.Count < settings.Voters;
        var losesMajority = voters.Count - gone.Count <= voters.Count / 2;
        return gone.SelectMany(voter => learners.Select(learner => new Swap(voter, learner)))
            .Where(swap => !LeavesLeaderZones(state, swap))
            .Where(swap => hasVacancy || losesMajority || IsGivenUp(state, swap.Voter) || !MakesZoneCritical(state, voters, swap))
            .OrderByDescending(swap => IsInSameZone(state, swap))
            .ThenBy(swap => VotersIn(state, voters, state.ZoneOf(swap.Learner)))
            .FirstOrDefault();
    }

    // A learner in a second region must stay a learner while a voter restarts.
    private bool LeavesLeaderZones(AutopilotState state, Swap swap)
    {
        var isVoterOutside = state.FindZone(swap.Voter) is { } zone && !settings.MayLeadIn(zone);
        return !isVoterOutside && !settings.MayLeadIn(state.ZoneOf(swap.Learner));
    }

    /// <summary>Whether the operator's setting says that the voter will not return.</summary>
    private bool IsGivenUp(AutopilotState state, NodeId voter) => settings.DeadServerCleanup > TimeSpan.Zero
        && absentSince.TryGetValue(voter, out var since) && state.Now - since >= settings.DeadServerCleanup;

    // A change that cannot commit would block all later entries.
    private bool CanCommit(AutopilotState state, List<NodeId> voters) =>
        voters.Count(voter => voter == self || (state.Answers(voter) && state.Followers[voter].CanPersist)) > voters.Count / 2;

    private sealed record Swap(NodeId Voter, NodeId Learner);
}
