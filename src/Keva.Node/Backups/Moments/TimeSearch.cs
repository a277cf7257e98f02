using Keva.Node.Backups.Changes;
using Keva.Node.Base.Text;

namespace Keva.Node.Backups.Moments;

/// <summary>What the chains of one history say about a time. Each chain has the times of its own node's clock.</summary>
internal sealed class TimeSearch
{
    // With the files of release 1.1.0, an older moment may mean a stall.
    private static readonly TimeSpan MaxVagueAge = TimeSpan.FromSeconds(5);

    private readonly IReadOnlyList<SavedChain> chains;
    private readonly DateTimeOffset time;
    private readonly List<SavedState> readings = [];

    // One item for each chain that has the time. True if the chain's clock was set back later, and the chain ends before the time recurs.
    private readonly List<bool> endsBefore = [];

    // A chain may have a gap at the time, and reach the time again later. These are the revisions a while after such gaps.
    private readonly List<long> afterGaps = [];

    // By some node's clock, the cluster had no higher revision than this even a while after the time.
    private long ceiling = long.MaxValue;

    // Whether a chain has the time, then a clearly later one, and then the time again with more writes.
    private bool isShownTwice;

    public TimeSearch(IReadOnlyList<SavedChain> chains, DateTimeOffset time)
    {
        this.chains = chains;
        this.time = time;
        foreach (var chain in chains)
        {
            Search(chain);
        }
    }

    /// <summary>Of each chain, the last state before the time. A clock that was set back has shown the time more than once.</summary>
    public IReadOnlyList<SavedState> Readings => readings;

    /// <summary>Whether a revision was there before the time by one clock, and only clearly after it by another.</summary>
    public bool IsContradictory =>
        isShownTwice
        || readings.Exists(state => state.Moment.Revision > ceiling || IsDatedTooEarly(state) || FillsGap(state))
        || (endsBefore.Count > 0 && !endsBefore.Contains(false))
        || (ChooseProven() is { } answer && IsOutdatedByAnotherClock(answer));

    /// <summary>The states among which the user must choose if the chains contradict each other.</summary>
    public IEnumerable<SavedState> Rivals => readings
        .Where(state => IsClose(state) || !readings.Exists(other => other.Node == state.Node && other.Moment.Time > state.Moment.Time))
        .DistinctBy(state => (state.Node, state.Moment));

    /// <summary>The highest revision that the cluster may have had at the time, by any clock; 0 if no chain proves the time.</summary>
    public long HighestPossible => readings.Where(state => state.Proves(time))
        .Select(state => time > state.CurrentUntil && state.Next is { } next ? next.Revision : state.Moment.Revision)
        .DefaultIfEmpty()
        .Max();

    /// <summary>Returns null if no chain has the time.</summary>
    public RestorePoint? FindAnswer()
    {
        if (ChooseProven() is { } proven)
        {
            return proven.Point;
        }

        if (Newest(readings) is not { } newest)
        {
            return null;
        }

        var age = time - newest.Moment.Time;
        var older = $"the chosen moment is {AgeText.Format((long)age.TotalSeconds)} older than {Moment.TextOf(time)}";

        // Another node's clock may be ahead.
        var witnesses = chains.Where(chain => newest.IsVague || (newest.Next is null && chain.Node == newest.Node));

        // If the changes after a backup were deleted, a rollback may have undone their writes. Only the same term rules that out.
        var lacksChanges = newest is { IsVague: false, Point.Frames: 0 };
        var hasUnchangedBackup = witnesses.SelectMany(chain => chain.Backups)
            .Where(backup => !lacksChanges || backup.Description.TermIdentity == newest.Point.Backup.Description.TermIdentity)
            .Any(backup => backup.Moment.Revision == newest.Moment.Revision && backup.Moment.Time >= time);
        if (hasUnchangedBackup)
        {
            return WithDoubt($"{older}. No key was written in between, but renewals of times to live may be missing");
        }

        return readings.Exists(state => state.IsVague && (state.Next?.Time > time || state.Moment.Time == time))
            ? WithDoubt($"{older}. The files of release 1.1.0 do not say whether the cluster was idle, or the node could not save changes")
            : null;

        RestorePoint WithDoubt(string doubt) => newest.Point with { Warnings = age > MaxVagueAge ? [doubt] : [] };
    }

    private static SavedState? Newest(IEnumerable<SavedState> states) => states.MaxBy(state => (state.Moment.Revision, state.Moment.Time));

    /// <summary>Sets the ceiling of the last readings, which have no ceiling yet.</summary>
    private static void SetOpenCeilings(List<Reading> found, long revision)
    {
        for (var at = found.Count - 1; at >= 0 && found[at].Ceiling == long.MaxValue; at--)
        {
            found[at].Ceiling = revision;
        }
    }

    /// <summary>
    /// A slow clock dates writes too early, and the files do not say whose clock is right. So the oldest of the nodes' answers wins: it has
    /// no later write by any node's clock.
    /// </summary>
    private SavedState? ChooseProven()
    {
        var answers = readings.Where(state => state.Proves(time))
            .GroupBy(state => state.Node, StringComparer.Ordinal)
            .Select(ofNode => Newest(ofNode)!)
            .ToList();
        var newest = Newest(answers);
        if (newest is null || answers.TrueForAll(state => state.Moment.Revision == newest.Moment.Revision))
        {
            return newest;
        }

        // An answer below this floor comes from a clock that was far ahead. If its chain ends there, no ceiling shows the contradiction.
        var ownChains = chains.Where(chain => chain.Node == newest.Node).ToArray();
        var earlier = new TimeSearch(ownChains, time - MomentRecord.MaxLag - Rollbacks.MaxSkew);
        var floor = earlier.readings.Select(state => state.Moment.Revision).DefaultIfEmpty().Min();
        return answers.Where(state => state.Moment.Revision >= floor).MinBy(state => state.Moment.Revision) ?? newest;
    }

    private void Search(SavedChain chain)
    {
        var found = StartsOf(chain).SelectMany(start => Read(chain, start)).ToList();
        var best = found.FindAll(one => IsClose(one.State));
        if (best.Count > 0)
        {
            var last = found[^1].State;
            endsBefore.Add(last.Next is null && !IsClose(last));
            foreach (var gap in found.Except(best))
            {
                if (best.Exists(one => one.State.Moment.Revision > gap.Ceiling))
                {
                    afterGaps.Add(gap.Ceiling);
                }
            }
        }
        else if (found.Count > 0)
        {
            // A clock that has jumped over the time also leaves a state before it. That state counts only if there is no better one.
            best.Add(found.MaxBy(one => one.State.Moment.Time)!);
        }

        foreach (var reading in best)
        {
            readings.Add(reading.State);
            ceiling = Math.Min(ceiling, reading.Ceiling);
        }

        if (best.Count == 0 && IsClearlyLater(chain.First.Description.TakenAt))
        {
            ceiling = Math.Min(ceiling, chain.First.Moment.Revision);
        }
    }

    private bool IsClose(SavedState state) => state.Proves(time) || (state.IsVague && time - state.Moment.Time <= MaxVagueAge);

    private bool IsCloseWithCeiling(Reading reading) => IsClose(reading.State) && reading.Ceiling < long.MaxValue;

    /// <summary>Whether the state is not after the time, and the chain then passes the time, ends, or has its clock set back.</summary>
    private bool IsLastBeforeTime(SavedState state)
    {
        if (state.Moment.Time > time)
        {
            return false;
        }

        return state.Next is not { } next || next.Time > time || next.Time < state.Moment.Time;
    }

    /// <summary>Whether the state beats another one, although some chain ends clearly later with a lower revision.</summary>
    private bool IsDatedTooEarly(SavedState state) =>
        readings.Exists(other => IsClose(other) && other.Moment.Revision < state.Moment.Revision)
        && chains.Any(chain => chain.End.Moment.Revision < state.Moment.Revision
            && chain.End.CurrentUntil - state.Moment.Time >= Rollbacks.MaxSkew);

    /// <summary>
    /// Whether another node had a higher revision clearly before the time. If the answer's chain ends near the time, no ceiling shows that.
    /// </summary>
    private bool IsOutdatedByAnotherClock(SavedState answer)
    {
        var rivals = readings.Where(state => state.Proves(time) && state.Moment.Revision > answer.Moment.Revision).ToList();
        var rivalChains = chains.Where(chain => rivals.Exists(rival => rival.Node == chain.Node)).ToArray();
        var before = time - Rollbacks.MaxSkew;
        var earlier = new TimeSearch(rivalChains, before);
        return earlier.readings.Exists(state => state.Proves(before) && state.Moment.Revision > answer.Moment.Revision);
    }

    /// <summary>A gap looks the same after a stall and after a jump of the clock. In a stall, another chain has the time.</summary>
    private bool FillsGap(SavedState state) => IsClose(state) && afterGaps.Exists(revision => state.Moment.Revision <= revision);

    private bool IsClearlyLater(DateTimeOffset other) => other - time >= Rollbacks.MaxSkew;

    /// <summary>Usually the one last backup before the time. But a backup's own time may be wrong, too.</summary>
    private IEnumerable<StoredBackup> StartsOf(SavedChain chain)
    {
        var backups = chain.Backups;
        return backups.Where(IsLastBefore).DefaultIfEmpty(backups[^1]);

        bool IsLastBefore(StoredBackup backup, int at)
        {
            var isFollowedInTime = at + 1 < backups.Count && backups[at + 1].Moment.Time <= time;
            return backup.Moment.Time <= time && !isFollowedInTime;
        }
    }

    /// <summary>Reads at least up to the next backup, because the clock may show the time again.</summary>
    private List<Reading> Read(SavedChain chain, StoredBackup start)
    {
        List<Reading> found = [];
        var following = chain.Backups.SkipWhile(backup => backup != start).ElementAtOrDefault(1);
        foreach (var state in chain.Read(start))
        {
            if (IsLastBeforeTime(state))
            {
                if (IsClose(state) && found.Exists(one => IsCloseWithCeiling(one) && one.State.Moment.Revision < state.Moment.Revision))
                {
                    isShownTwice = true;
                }

                found.Add(new Reading(state));
            }

            // After a clock was set back, the following states belong to another occurrence of the time.
            var isSetBack = state.CurrentUntil - state.Next?.Time >= Rollbacks.MaxSkew;
            var isOver = IsClearlyLater(state.CurrentUntil) || (isSetBack && found.Exists(one => IsClose(one.State)));
            if (isOver)
            {
                SetOpenCeilings(found, state.Moment.Revision);
            }

            var isBeyondNextBackup = state.Moment.Revision > following?.Moment.Revision;
            if (isBeyondNextBackup && found.Exists(IsCloseWithCeiling))
            {
                break;
            }
        }

        // The node may have deleted the changes up to the next backup.
        if (following is not null && IsClearlyLater(following.Description.TakenAt))
        {
            var bound = following.Moment.Revision;
            foreach (var reading in found.Where(one => one.State.Moment.Revision <= bound))
            {
                reading.Ceiling = Math.Min(reading.Ceiling, bound);
            }
        }

        return found;
    }

    private sealed record Reading(SavedState State)
    {
        /// <summary>The revision that was current a while after the time.</summary>
        public long Ceiling { get; set; } = long.MaxValue;
    }
}
