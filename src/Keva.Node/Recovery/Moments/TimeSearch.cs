using Keva.Node.Base.Text;

namespace Keva.Node.Recovery.Moments;

/// <summary>What the chains of one history say about a time. Each chain has the times of its own node's clock.</summary>
internal sealed class TimeSearch
{
    // With the files of release 1.1.0, an older moment may mean a stall.
    private static readonly TimeSpan MaxVagueAge = TimeSpan.FromSeconds(5);

    private readonly IReadOnlyList<SavedChain> chains;
    private readonly DateTimeOffset time;
    private readonly List<SavedState> readings = [];

    // By some node's clock, the cluster had no higher revision than this even a while after the time.
    private readonly long ceiling = long.MaxValue;

    // Of each chain that has the time: whether its clock was set back afterwards, and the chain ends before the time came again.
    private readonly List<bool> endsBefore = [];

    // Where a chain has a gap at the time, and has the time later again: the revision that it had a while after that gap.
    private readonly List<long> afterGaps = [];

    // Whether a chain has the time, then a clearly later one, and then the time again with more writes.
    private bool isShownTwice;

    public TimeSearch(IReadOnlyList<SavedChain> chains, DateTimeOffset time)
    {
        (this.chains, this.time) = (chains, time);
        foreach (var chain in chains)
        {
            var found = StartsOf(chain).SelectMany(start => Read(chain, start)).ToList();

            // A clock that has jumped over the time also leaves a state before it. That state counts only if there is no better one.
            var best = found.Count == 0 || found.Exists(one => IsClose(one.State))
                ? found.FindAll(one => IsClose(one.State))
                : [found.MaxBy(one => one.State.Moment.Time)!];
            endsBefore.AddRange(best.Exists(one => IsClose(one.State)) ? [found[^1].State is { Next: null } end && !IsClose(end)] : []);
            afterGaps.AddRange(found.Except(best)
                .Select(gap => gap.Ceiling)
                .Where(revision => best.Exists(one => IsClose(one.State) && one.State.Moment.Revision > revision)));
            readings.AddRange(best.Select(one => one.State));
            var beginning = IsClearlyLater(chain.First.Description.TakenAt) ? chain.First.Moment.Revision : long.MaxValue;
            ceiling = Math.Min(ceiling, best.Select(one => one.Ceiling).DefaultIfEmpty(beginning).Min());
        }
    }

    /// <summary>Of each chain, the last state before the time. A clock that was set back has shown the time more than once.</summary>
    public IReadOnlyList<SavedState> Readings => readings;

    /// <summary>Whether a revision was there before the time by one clock, and only clearly after it by another.</summary>
    public bool IsContradictory =>
        isShownTwice
        || readings.Exists(state => state.Moment.Revision > ceiling || IsDatedTooEarly(state) || FillsGap(state))
        || (endsBefore.Count > 0 && !endsBefore.Contains(false));

    /// <summary>The states among which the user must choose if the chains contradict each other.</summary>
    public IEnumerable<SavedState> Rivals => readings
        .Where(state => IsClose(state) || !readings.Exists(other => other.Node == state.Node && other.Moment.Time > state.Moment.Time))
        .DistinctBy(state => (state.Node, state.Moment));

    /// <summary>Returns null if no chain has the time.</summary>
    public RestorePoint? FindAnswer()
    {
        if (Newest(readings.Where(state => state.Proves(time))) is { } proven)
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
        if (witnesses.SelectMany(chain => chain.Backups)
            .Any(backup => backup.Moment.Revision == newest.Moment.Revision && backup.Moment.Time >= time))
        {
            return WithDoubt($"{older}. No key was written in between, but renewals of times to live may be missing");
        }

        return readings.Exists(state => state.IsVague && (state.Next?.Time > time || state.Moment.Time == time))
            ? WithDoubt($"{older}. The files of release 1.1.0 do not say whether the cluster was idle, or the node could not save changes")
            : null;

        RestorePoint WithDoubt(string doubt) => newest.Point with { Warnings = age > MaxVagueAge ? [doubt] : [] };
    }

    private static SavedState? Newest(IEnumerable<SavedState> states) => states.MaxBy(state => (state.Moment.Revision, state.Moment.Time));

    private bool IsClose(SavedState state) => state.Proves(time) || (state.IsVague && time - state.Moment.Time <= MaxVagueAge);

    /// <summary>Whether the state beats another one, although some chain ends clearly later with a lower revision.</summary>
    private bool IsDatedTooEarly(SavedState state) =>
        readings.Exists(other => IsClose(other) && other.Moment.Revision < state.Moment.Revision)
        && chains.Any(chain => chain.End.Moment.Revision < state.Moment.Revision
            && chain.End.CurrentUntil - state.Moment.Time >= Rollbacks.MaxSkew);

    /// <summary>A gap looks the same after a stall and after a jump of the clock. In a stall, another chain has the time.</summary>
    private bool FillsGap(SavedState state) => IsClose(state) && afterGaps.Exists(revision => state.Moment.Revision <= revision);

    private bool IsClearlyLater(DateTimeOffset other) => other - time >= Rollbacks.MaxSkew;

    /// <summary>Usually the one last backup before the time. But a backup's own time may be wrong, too.</summary>
    private IEnumerable<StoredBackup> StartsOf(SavedChain chain) => chain.Backups
        .Where((backup, at) => backup.Moment.Time <= time && !(chain.Backups.ElementAtOrDefault(at + 1)?.Moment.Time <= time))
        .DefaultIfEmpty(chain.Backups[^1]);

    /// <summary>Reads at least up to the next backup, because the clock may show the time again.</summary>
    private List<Reading> Read(SavedChain chain, StoredBackup start)
    {
        List<Reading> found = [];
        var following = chain.Backups.SkipWhile(backup => backup != start).ElementAtOrDefault(1);
        foreach (var state in chain.Read(start))
        {
            if (state.Moment.Time <= time && !(state.Next?.Time <= time && state.Next.Time >= state.Moment.Time))
            {
                isShownTwice |= IsClose(state) && found.Exists(one =>
                    IsClose(one.State) && one.Ceiling < long.MaxValue && one.State.Moment.Revision < state.Moment.Revision);
                found.Add(new Reading(state));
            }

            // Whatever follows a clock that was set back belongs to another occurrence of the time.
            var isOver = IsClearlyLater(state.CurrentUntil)
                || (state.CurrentUntil - state.Next?.Time >= Rollbacks.MaxSkew && found.Exists(one => IsClose(one.State)));
            for (var at = found.Count - 1; at >= 0 && found[at].Ceiling == long.MaxValue && isOver; at--)
            {
                found[at].Ceiling = state.Moment.Revision;
            }

            if (state.Moment.Revision > following?.Moment.Revision
                && found.Exists(one => IsClose(one.State) && one.Ceiling < long.MaxValue))
            {
                break;
            }
        }

        // The node may have deleted the changes up to the next backup.
        var bound = following is not null && IsClearlyLater(following.Description.TakenAt) ? following.Moment.Revision : long.MaxValue;
        found.FindAll(one => one.State.Moment.Revision <= bound).ForEach(one => one.Ceiling = Math.Min(one.Ceiling, bound));
        return found;
    }

    private sealed record Reading(SavedState State)
    {
        /// <summary>The revision that was current a while after the time.</summary>
        public long Ceiling { get; set; } = long.MaxValue;
    }
}
