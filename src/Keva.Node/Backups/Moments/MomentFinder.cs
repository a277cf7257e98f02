using System.Globalization;
using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Transfer;

namespace Keva.Node.Backups.Moments;

/// <summary>Every revision from <paramref name="From"/> to <paramref name="To"/> can be restored.</summary>
/// <param name="Damage">Why the span ends although its chain continues; null if it ends with the chain.</param>
/// <param name="Gaps">The times that cannot be restored, because the node could not save changes then.</param>
internal sealed record RestorableSpan(
    StoredBackup First, Moment From, Moment To, string? Damage, IReadOnlyList<(DateTimeOffset From, DateTimeOffset To)> Gaps);

/// <summary>A state that the user may restore instead of a refused one.</summary>
internal sealed record Alternative(string Description, RestoreTarget Target);

/// <summary>The files do not prove the wanted state.</summary>
internal sealed class UnrestorableException(string clusterId, string message, IEnumerable<Alternative> alternatives) : IOException(message)
{
    public string ClusterId => clusterId;

    public IReadOnlyList<Alternative> Alternatives { get; } = [.. alternatives];

    /// <summary>The last state before the wanted one; null if there is none, or if the files tell several histories.</summary>
    public RestorePoint? LastGood { get; init; }

    /// <summary>Whether these files have no such state at all, so that other files may help.</summary>
    public bool IsUncovered { get; init; }
}

/// <summary>Finds the state that a target names in the files of one cluster. It never guesses: without a proof, it refuses.</summary>
/// <param name="onFrame">Called for each frame that was read, with its size. It may throw to stop the search.</param>
internal sealed class MomentFinder(IBackupDisk disk, ClusterFiles cluster, Action<int> onFrame)
{
    public const string EndsWithRevision = "the saved changes end with this revision, so later renewals of times to live may be missing";

    private const string RolledBack = "revisions fall in these files while time rises, so the cluster's data was rolled back";

    private const int MaxOffers = 8;

    // A change file covers less than this time.
    private static readonly TimeSpan MaxFileTime = TimeSpan.FromMinutes(1);

    private readonly SavedChain[] chains = SavedChain.AllOf(disk, cluster, onFrame);

    /// <summary>A time that is too close to a change of these keys is refused. Null for a restore that is no undo.</summary>
    public UndoneKeys? UndoneKeys { get; init; }

    /// <exception cref="UnrestorableException">The files lack that state, or contradict each other.</exception>
    public RestorePoint Find(RestoreTarget target)
    {
        if (chains.Length == 0)
        {
            var message = $"{target} cannot be restored. The directory has no complete backup of the cluster {cluster.Id}";
            if (cluster.Backups is [.., var partial])
            {
                message += $". Name its newest partial backup instead: {PathOf(partial)}";
            }

            throw new UnrestorableException(cluster.Id, message, []);
        }

        return target switch
        {
            { Revision: { } revision, Time: { } time } => FindExactly(revision, time) ?? throw Refusal(target, []),
            { Revision: { } revision } => FindRevision(revision, target),
            { Time: { } time } => FindMarked(time, target) ?? FindTime(time, target),
            _ => FindLatest(),
        };
    }

    /// <summary>Reads all change files.</summary>
    public IEnumerable<RestorableSpan> ListSpans() => chains.SelectMany(SpansOf).OrderBy(span => span.From.Time);

    private static IEnumerable<RestorableSpan> SpansOf(SavedChain chain)
    {
        var backups = chain.Backups;
        var next = 0;
        while (next < backups.Count)
        {
            var first = backups[next];
            next++;
            List<(DateTimeOffset, DateTimeOffset)> gaps = [];
            SavedState last = null!;
            foreach (var state in chain.Read(first))
            {
                if (!state.IsVague && state.Next is { } following && following.Time - state.CurrentUntil > MomentRecord.MaxLag)
                {
                    gaps.Add((state.CurrentUntil + MomentRecord.MaxLag, following.Time));
                }

                last = state;
            }

            // An idle chain's only moment may have been recorded while its backup was being opened.
            var end = last.Moment;
            if (first.Moment.Revision == end.Revision && first.Moment.Time > end.Time)
            {
                end = first.Moment;
            }

            // A backup within this span begins no span of its own.
            while (next < backups.Count && backups[next].Moment.Revision <= end.Revision)
            {
                var covered = backups[next].Moment;
                if (covered.Revision == end.Revision && covered.Time > end.Time)
                {
                    end = covered;
                }

                next++;
            }

            // A node deletes all changes of a backup to make room. That is no damage.
            var damage = last.Point.Frames > 0 || next == backups.Count ? last.Damage : null;
            yield return new RestorableSpan(first, first.Moment, end, damage, gaps);
        }
    }

    private static string[] DamageOf(IEnumerable<SavedState> states) =>
        [.. states.Select(state => state.Damage).OfType<string>().Distinct(StringComparer.Ordinal)];

    private static Alternative Offer(RestorePoint point) => new($"{point.Moment}, from {point.Backup.Description.Node}", point.Name);

    /// <summary>
    /// Returns the state before the revision, and then the states that may bring the revision's renewals. A renewal takes no revision, and
    /// another group's renewal may come a moment later than the next revision does.
    /// </summary>
    private static (SavedState? Before, List<SavedState> From) ReadAround(SavedChain chain, StoredBackup start, long revision)
    {
        SavedState? before = null;
        List<SavedState> from = [];
        foreach (var state in chain.Read(start))
        {
            if (state.Moment.Revision < revision)
            {
                before = state;
                continue;
            }

            from.Add(state);
            if (state.Moment.Revision > revision && from.Count > 1)
            {
                break;
            }
        }

        return (before, from);
    }

    private static RestorePoint PointOf(long revision, SavedState first, SavedState last) => last.Point with
    {
        Moment = first.Moment with { Revision = revision },
        Name = new RestoreTarget(revision, last.Moment.Time),
    };

    /// <summary>Returns the states around the revision, from the chain with the most renewals. Null if no chain has the revision.</summary>
    /// <param name="earlier">Gets the last state of each chain that ends before the revision.</param>
    private static (SavedState First, SavedState Last)? FindBestStates(List<SavedChain> history, long revision, List<SavedState> earlier)
    {
        (SavedState First, SavedState Last)? best = null;
        foreach (var chain in history.AsEnumerable().Reverse())
        {
            if (chain.End.Moment.Revision < revision)
            {
                earlier.Add(chain.End);
                continue;
            }

            var start = chain.Backups.LastOrDefault(backup => backup.Moment.Revision <= revision);
            if (start is null)
            {
                continue;
            }

            var (before, from) = ReadAround(chain, start, revision);
            if (from.Count == 0)
            {
                earlier.Add(before!);
                continue;
            }

            // A chain that goes beyond the revision has all renewals of that revision.
            var last = from[^1];
            if (last.Moment.Revision > revision)
            {
                return (from[0], last);
            }

            if (best is null || last.Moment.Time >= best.Value.Last.Moment.Time)
            {
                best = (from[0], last);
            }
        }

        return best;
    }

    /// <summary>Returns an empty text if the files show no cause.</summary>
    private static string DescribeCause(RestoreTarget target, SavedState? before, string[] damage)
    {
        if (damage.Length > 0)
        {
            return $": {damage[0]}";
        }

        if (before?.Next is not { } next)
        {
            return "";
        }

        var isInGap = !target.Includes(next);
        var wasSetBack = before.Moment.Time - next.Time >= Rollbacks.MaxSkew;
        return isInGap || wasSetBack ? $": {before.Node} could not save changes then, or its clock jumped" : "";
    }

    private static string DescribeNearest(Moment? before, Moment? after, bool hasDamage)
    {
        if (before is null)
        {
            return $"The oldest moment is {after}";
        }

        if (after is not null)
        {
            return $"The nearest moments are {before}, and {after}";
        }

        return hasDamage ? $"The last good moment is {before}" : $"The newest moment is {before}. The cluster may have been idle since";
    }

    private RestorePoint FindLatest()
    {
        List<RestorePoint> points = [];
        foreach (var history in Rollbacks.Split(chains, needsOneClock: false))
        {
            var ends = history.ConvertAll(chain => chain.End);
            var best = ends.MaxBy(end => (end.Moment.Revision, end.Damage is null, end.Moment.Time))!;
            if (best.Damage is not null || ends.Exists(end => end.RevisionBeyond > best.Moment.Revision))
            {
                throw Refusal(RestoreTarget.Latest, ends);
            }

            points.Add(best.Point with { Warnings = [.. DamageOf(ends), .. FindUnused(best, ends)] });
        }

        return Only(points, RestoreTarget.Latest);
    }

    /// <summary>Names the files that may have, or may have had, something newer than the latest state.</summary>
    private IEnumerable<string> FindUnused(SavedState latest, List<SavedState> ends)
    {
        // After a crash, a node's next chain continues where the cut file ends.
        foreach (var endsOfNode in ends.GroupBy(end => end.Node, StringComparer.Ordinal))
        {
            var end = endsOfNode.MaxBy(one => one.Moment.Revision)!;
            if (end.CutFile is { } cut && latest.Moment.Time - end.Moment.Time < MaxFileTime)
            {
                yield return $"{cut} was cut short, in a crash or while it was copied. It may have had up to a minute of later changes";
            }
        }

        if (cluster.Backups.LastOrDefault(backup => !backup.IsComplete && backup.Moment.Revision > latest.Moment.Revision) is { } partial)
        {
            yield return $"a newer backup has {partial.Moment}, but is not used, because it lacks a space or a part. "
                + $"Give that backup to a repair, too, or combine it with this state (keva backup build FILE FILE): {PathOf(partial)}";
        }
    }

    /// <summary>Returns null unless a history can have printed the time from these files.</summary>
    private RestorePoint? FindMarked(DateTimeOffset time, RestoreTarget target)
    {
        if (!MarkedTime.HasMark(time))
        {
            return null;
        }

        // Two nodes may have a moment in the same millisecond. The time does not say which of these moments the history has printed.
        var found = chains.SelectMany(chain => chain.FindMarked(time, trustsClock: true)).ToList();
        if (found.Count == 0)
        {
            found.AddRange(chains.SelectMany(chain => chain.FindMarked(time, trustsClock: false)));
        }

        if (found.Count == 0)
        {
            return null;
        }

        var revisions = NarrowMarked(found, time);
        if (revisions is not [var revision])
        {
            throw Choice($"{target} fits several revisions", revisions);
        }

        return FindExactly(revision, MarkedTime.WithoutMark(time)) is { } point ? point with { IsMarked = true } : null;
    }

    /// <summary>
    /// In a moment with thousands of revisions, several have the mark. That is usual with spread keys, whose revisions follow the clock.
    /// But a history prints only revisions that have changed a key.
    /// </summary>
    private List<long> NarrowMarked(List<MarkedRevisions> found, DateTimeOffset time)
    {
        StoredBackup[] starts = [.. found.Select(one => one.Start).OrderBy(start => start.Moment.Revision)];
        List<long> revisions = [.. found.SelectMany(one => MarkedTime.SampleOf(time, one.After, one.UpTo, MaxOffers)).Distinct().Order()];
        if (revisions.Count <= 1)
        {
            return revisions;
        }

        if (UndoneKeys is { } keys)
        {
            var own = FindChanges(keys);

            // If the keys did not change in between, all these revisions give the same undo.
            if (!own.Exists(change => change >= revisions[0]))
            {
                return [revisions[0]];
            }

            if (own.FindAll(Fits) is [_, ..] ownFitting)
            {
                return ownFitting;
            }
        }

        var fitting = FindChanges(new UndoneKeys([], IsOneKey: false)).FindAll(Fits);
        return fitting.Count > 0 ? fitting : revisions;

        List<long> FindChanges(UndoneKeys of) => new CloseChanges(disk, cluster, of, onFrame) { CountsExpiries = true }
            .FindRevisions(starts, time, after: revisions[0] - 1, upTo: revisions[^1]);

        bool Fits(long revision) => MarkedTime.Names(time, revision) && found.Exists(one => one.After < revision && revision <= one.UpTo);
    }

    /// <param name="revisions">In order.</param>
    private UnrestorableException Choice(string problem, List<long> revisions)
    {
        var offered = revisions.Count <= MaxOffers ? revisions : [.. revisions.Take(MaxOffers - 1), revisions[^1]];
        return new(
            cluster.Id,
            $"{problem}. Choose a revision: 'keva backup history KEY' shows the values",
            offered.Select(one => new Alternative(string.Create(CultureInfo.InvariantCulture, $"revision {one}"), new RestoreTarget(one))));
    }

    private RestorePoint FindTime(DateTimeOffset time, RestoreTarget target)
    {
        var searches = Rollbacks.Split(chains, needsOneClock: true).ConvertAll(history => new TimeSearch(history, time));
        List<RestorePoint> points = [];
        foreach (var search in searches)
        {
            if (search.FindAnswer() is not { } point)
            {
                continue;
            }

            if (search.IsContradictory)
            {
                throw new UnrestorableException(
                    cluster.Id,
                    $"{target} is ambiguous: the nodes' clocks differed, or a clock was set back. Choose a state",
                    search.Rivals.Select(state => Offer(state.Point)));
            }

            var close = UndoneKeys is null ? null : new CloseChanges(disk, cluster, UndoneKeys, onFrame);
            if (close?.FindStates(time, search, point) is [_, _, ..] states)
            {
                throw Choice($"{target} is too close to a change of these keys to tell whether it includes that change", states);
            }

            var damage = DamageOf(search.Readings.Where(state => time - state.Moment.Time < MaxFileTime));
            points.Add(point with { Warnings = [.. point.Warnings, .. damage] });
        }

        return points.Count > 0 ? Only(points, target) : throw Refusal(target, [.. searches.SelectMany(search => search.Readings)]);
    }

    private RestorePoint FindRevision(long revision, RestoreTarget target)
    {
        List<SavedState> earlier = [];
        List<RestorePoint> points = [];
        foreach (var history in Rollbacks.Split(chains, needsOneClock: false))
        {
            if (FindBestStates(history, revision, earlier) is { } best)
            {
                string[] warnings = best.Last.Moment.Revision == revision ? [EndsWithRevision] : [];
                points.Add(PointOf(revision, best.First, best.Last) with { Warnings = warnings });
            }
        }

        return points.Count > 0 ? Only(points, target) : throw Refusal(target, earlier);
    }

    private RestorePoint? FindExactly(long revision, DateTimeOffset time)
    {
        foreach (var chain in chains)
        {
            // Try the backups with this revision, the newest first, and then the last backup before them.
            var olderCount = chain.Backups.Count(backup => backup.Moment.Revision < revision);
            var starts = chain.Backups.Skip(Math.Max(0, olderCount - 1)).Where(backup => backup.Moment.Revision <= revision);
            foreach (var start in starts.Reverse())
            {
                var states = ReadAround(chain, start, revision).From;
                if (states.FindLast(state => state.Moment.Time == time) is { } named)
                {
                    var first = named.Moment.Revision == revision ? named : states[0];
                    return PointOf(revision, first, named);
                }
            }
        }

        return null;
    }

    /// <param name="earlier">The last states before the target.</param>
    private UnrestorableException Refusal(RestoreTarget target, List<SavedState> earlier)
    {
        if (target is { Revision: { } revision, Time: not null })
        {
            return new(cluster.Id, $"these files lack {target}", [new("that revision from another node", new RestoreTarget(revision))]);
        }

        var before = target.Time is null ? earlier.MaxBy(state => state.Moment.Revision) : earlier.MaxBy(state => state.Moment.Time);
        var later = chains.SelectMany(chain => chain.Backups).Select(backup => backup.Moment)
            .Concat(earlier.Select(state => state.Next).OfType<Moment>())
            .Where(moment => !target.Includes(moment));
        var after = target.Time is null ? later.MinBy(moment => moment.Revision) : later.MinBy(moment => moment.Time);
        var damage = DamageOf(earlier);
        var cause = DescribeCause(target, before, damage);
        var nearest = DescribeNearest(before?.Moment, after, hasDamage: damage.Length > 0);
        Moment?[] offered = [before?.Moment, after];
        return new(
            cluster.Id,
            $"{target} cannot be restored{cause}. {nearest}",
            offered.OfType<Moment>().Select(moment => new Alternative(moment.ToString(), RestoreTarget.Exactly(moment))))
        {
            LastGood = before?.Point,
            IsUncovered = after is not null,
        };
    }

    /// <param name="points">The answer of each history.</param>
    private RestorePoint Only(List<RestorePoint> points, RestoreTarget target) => points is [var only]
        ? only
        : throw new UnrestorableException(cluster.Id, $"{target} is ambiguous: {RolledBack}. Choose a history", points.Select(Offer));

    private string PathOf(StoredBackup backup) => Path.Combine(disk.Path, backup.File);
}
