namespace Keva.Node.Backups.Moments;

/// <summary>
/// Finds out whether a cluster's data was rolled back, as when machines return to a snapshot. Revisions then fall while time rises, and the
/// chains before and after tell different histories.
/// </summary>
internal static class Rollbacks
{
    /// <summary>Clocks that differ by less than this count as synchronized.</summary>
    public static readonly TimeSpan MaxSkew = TimeSpan.FromSeconds(2);

    /// <summary>Splits the chains into histories, oldest first.</summary>
    /// <param name="needsOneClock">Whether a fall counts only in one node's own files. Between two nodes, a clock may be wrong.</param>
    public static List<List<SavedChain>> Split(IReadOnlyList<SavedChain> chains, bool needsOneClock)
    {
        List<List<SavedChain>> histories = [];
        var dated = chains.Select(chain => (Chain: chain, Begun: BeginningOf(chain, chains)));
        foreach (var (chain, begun) in dated.OrderBy(one => (one.Begun, one.Chain.First.Moment.Revision)))
        {
            if (histories.Count == 0 || FallsAfter(histories[^1], chain, begun, needsOneClock, chains))
            {
                histories.Add([]);
            }

            histories[^1].Add(chain);
        }

        return histories;
    }

    /// <summary>A clock may have been ahead. But a chain precedes its node's later backups, if their revisions agree.</summary>
    private static DateTimeOffset BeginningOf(SavedChain chain, IReadOnlyList<SavedChain> all) => all.SelectMany(other => other.Backups)
        .Where(backup => backup.Description.Node == chain.Node && backup.Number > chain.First.Number)
        .Where(backup => backup.Moment.Revision >= chain.First.Moment.Revision)
        .Select(backup => backup.Description.TakenAt)
        .Append(chain.First.Description.TakenAt)
        .Min();

    /// <summary>The latest time in the chain. That need not be the time of its last state, because a clock may have been behind.</summary>
    private static DateTimeOffset EndOf(SavedChain chain) =>
        chain.Backups.Select(one => one.Moment.Time).Append(chain.End.Moment.Time).Max();

    private static bool FallsAfter(
        List<SavedChain> earlier, SavedChain chain, DateTimeOffset begun, bool needsOneClock, IReadOnlyList<SavedChain> all)
    {
        // A rollback ends the chains of all nodes.
        var comparesNodes = !needsOneClock && AllEndBefore(earlier, chain, begun);
        return earlier.Exists(ShowsFall);

        bool ShowsFall(SavedChain other)
        {
            var isSameNode = other.Node == chain.Node;
            if (!comparesNodes && !isSameNode)
            {
                return false;
            }

            var fallsInRevision = other.End.Moment.Time < begun && other.End.Moment.Revision > chain.First.Moment.Revision;
            if (!fallsInRevision)
            {
                return false;
            }

            if (!comparesNodes && other.First.Description.Chain is null)
            {
                return false;
            }

            if (isSameNode)
            {
                return true;
            }

            return !ShareTerm(other, chain) && !HasEarlierTerm(chain, other, all) && !RanBeside(other, chain.First.Moment);
        }
    }

    private static bool AllEndBefore(List<SavedChain> earlier, SavedChain chain, DateTimeOffset begun)
    {
        var end = earlier.Max(EndOf) + MaxSkew;
        return end < begun && end < chain.End.Moment.Time;
    }

    /// <summary>Nodes that restart from old disks elect a leader, whose term gets a new identity. So this proof needs no clock.</summary>
    private static bool ShareTerm(SavedChain one, SavedChain other) => TermsOf(one).Intersect(TermsOf(other)).Any();

    /// <summary>
    /// Whether some node has made a backup in a term of the chain, and a later backup in a term of the other chain. The later backup must
    /// have both a higher number and a later time.
    /// </summary>
    private static bool HasEarlierTerm(SavedChain chain, SavedChain other, IReadOnlyList<SavedChain> all)
    {
        var later = BackupsInTermsOf(other, all).ToLookup(backup => backup.Description.Node, StringComparer.Ordinal);
        return BackupsInTermsOf(chain, all).Any(first => later[first.Description.Node].Any(second => IsBefore(first, second)));
    }

    private static bool IsBefore(StoredBackup first, StoredBackup second) =>
        first.Number < second.Number && first.Description.TakenAt < second.Description.TakenAt;

    private static IEnumerable<StoredBackup> BackupsInTermsOf(SavedChain chain, IReadOnlyList<SavedChain> all)
    {
        var terms = TermsOf(chain).ToHashSet();
        return all.SelectMany(one => one.Backups).Where(backup => backup.Description.TermIdentity is { } term && terms.Contains(term));
    }

    private static IEnumerable<ulong> TermsOf(SavedChain chain) =>
        chain.Backups.Select(backup => backup.Description.TermIdentity).OfType<ulong>();

    /// <summary>
    /// Whether the chain only seems to end before the moment, because its clock was set back. Without that step, the chain has the moment's
    /// revision at the moment's time.
    /// </summary>
    private static bool RanBeside(SavedChain chain, Moment moment)
    {
        foreach (var start in chain.Backups.Where(backup => backup.Moment.Revision <= moment.Revision).TakeLast(2))
        {
            var setBack = TimeSpan.Zero;
            SavedState? last = null;
            foreach (var state in chain.Read(start).TakeWhile(state => state.Moment.Revision <= moment.Revision))
            {
                var step = state.CurrentUntil - state.Next?.Time;
                if (step >= MaxSkew)
                {
                    setBack = step.Value;
                }

                last = state;
            }

            var time = moment.Time - setBack;
            if (last is { Next: { } next } && time <= next.Time + MaxSkew && time >= Min(last.Moment.Time, next.Time) - MaxSkew)
            {
                return true;
            }
        }

        return false;
    }

    private static DateTimeOffset Min(DateTimeOffset one, DateTimeOffset other) => one < other ? one : other;
}
