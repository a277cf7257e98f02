using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Node.Membership.Votes;

/// <summary>
/// Promotes learners that have caught up and have capacity for the data (dissertation §4.2.1), until the group has enough voters.
/// </summary>
internal sealed class LearnerPromotion(int wantedVoters, IReadOnlyList<string> leaderZones)
{
    private const int ZonesToSurviveOne = 3;

    // Under load, the log grows while entries are in flight, so a learner never has the whole log. A learner therefore counts as caught up
    // if it has all entries that the leader had this long ago. A number of entries would say nothing, because their sizes differ.
    private static readonly TimeSpan CatchUpWindow = TimeSpan.FromSeconds(1);

    private (LogIndex Last, TimeSpan At)? previousSample;
    private (LogIndex Last, TimeSpan At)? latestSample;

    public void Reset() => previousSample = latestSample = null;

    public void SampleLastIndex(AutopilotState state)
    {
        if (latestSample is not { } last || state.Now - last.At >= CatchUpWindow)
        {
            previousSample = latestSample;
            latestSample = (state.LastIndex, state.Now);
        }
    }

    /// <summary>The learners that could vote now. Former voters come first.</summary>
    public List<NodeId> FindReady(AutopilotState state) =>
        [.. state.Configuration.Learners.Where(learner => IsReady(state, learner)).OrderBy(state.RankOf)];

    public ConfigurationChange? Next(AutopilotState state)
    {
        var vacancies = wantedVoters - state.Configuration.Voters.Length;
        var ready = FindReady(state);
        var chosen = new List<NodeId>();
        while (chosen.Count < vacancies
            && ready.Except(chosen).OrderBy(IsFarInVain).ThenBy(VotersInZoneOf).FirstOrDefault() is { IsNone: false } next)
        {
            chosen.Add(next);
        }

        return chosen.Count == 0 ? null : new ConfigurationChange([], [.. chosen], []);

        // With fewer zones, a far voter only slows the writes down: the loss of the larger zone stops the cluster anyway.
        bool IsFarInVain(NodeId node) => !leaderZones.Contains(ZoneOf(node), StringComparer.Ordinal)
            && state.Configuration.Voters.Concat(ready).Select(ZoneOf).Distinct(StringComparer.Ordinal).Count() < ZonesToSurviveOne;

        int VotersInZoneOf(NodeId node) =>
            ZoneOf(node) is { Length: > 0 } zone ? state.Configuration.Voters.Concat(chosen).Count(voter => ZoneOf(voter) == zone) : 0;

        string ZoneOf(NodeId node) => state.ZoneOf(node);
    }

    private bool IsReady(AutopilotState state, NodeId learner) =>
        state.Answers(learner) && !state.Facts.IsStopping(learner) && state.Facts.HasCapacity(learner)
        && state.Followers[learner] is { CanPersist: true } follower && follower.MatchIndex >= (previousSample ?? latestSample)?.Last;
}
