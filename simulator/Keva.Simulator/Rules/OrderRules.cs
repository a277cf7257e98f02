using Keva.Node.Watching;
using Keva.Simulator.Workload;
using Keva.Store;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Rules;

/// <summary>
/// Checks that watches, lists and backups see one store. This class knows nothing about groups, layouts or merges. It keeps one log of the
/// changes in all groups, in the order of their revisions, and compares every answer with that log.
/// </summary>
internal sealed class OrderRules
{
    private const string NoGap = "one order: a watch misses and repeats nothing";
    private const string OneRevision = "one order: a snapshot is of its revision";

    private readonly List<Change> log = [];
    private readonly Dictionary<string, List<Change>> byKey = new(StringComparer.Ordinal);

    // The changes of groups that have ended. Their keys are gone, and a watch gets 410 in the end.
    private readonly HashSet<(string Key, long Revision)> afterEnd = [];

    // The revisions up to which clients were told all about a prefix, or about a key.
    private readonly Dictionary<string, long> watchedThrough = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> seenAt = new(StringComparer.Ordinal);

    public long LastRevision => log.Count > 0 ? log[^1].Revision : 0;

    public void OnCommitted(bool hasEnded, IEnumerable<KeyChange> changes)
    {
        foreach (var change in changes.Where(change => !SystemKeys.Contains(change.Record.KeySpan)).Select(Of))
        {
            if (hasEnded)
            {
                afterEnd.Add((change.Key, change.Revision));
                continue;
            }

            foreach (var (prefix, through) in watchedThrough.Where(watched => change.Key.StartsWith(watched.Key, StringComparison.Ordinal)))
            {
                Require(change.Revision > through, NoGap, $"{change} comes after a watch of '{prefix}' has passed {through}");
            }

            var seen = seenAt.GetValueOrDefault(change.Key);
            Require(change.Revision > seen, OneRevision, $"{change} comes after the key was read at {seen}");
            log.Insert(FirstAfter(change.Revision), change);
            byKey.TryAdd(change.Key, []);
            byKey[change.Key].Add(change);
        }
    }

    /// <summary>A watcher that knew all changes up to one revision was told the next ones. Returns its new revision.</summary>
    public long OnWatched(string prefix, long since, KeyChanges next)
    {
        var heard = next.Changes.Where(change => change.Revision > since).Select(Of)
            .Where(change => !afterEnd.Contains((change.Key, change.Revision))).ToArray();
        Require(
            heard.Zip(heard.Skip(1)).All(pair => pair.First.Revision <= pair.Second.Revision),
            "one order: a watch is in the order of revisions",
            $"the watch of '{prefix}' has {string.Join(", ", heard)}");
        var due = log.Take(FirstAfter(next.Revision)).Skip(FirstAfter(since))
            .Where(change => change.Key.StartsWith(prefix, StringComparison.Ordinal)).ToArray();
        Require(
            InOrder(due).SequenceEqual(InOrder(heard)),
            NoGap,
            $"'{prefix}' has had [{string.Join(", ", due)}] from {since} to {next.Revision}, not [{string.Join(", ", heard)}]");
        if (next.Revision > since)
        {
            OnPassed(prefix, next.Revision);
        }

        return Math.Max(since, next.Revision);
    }

    /// <summary>A client was told that it can watch the prefix from this revision.</summary>
    public void OnPassed(string prefix, long revision) =>
        watchedThrough[prefix] = Math.Max(revision, watchedThrough.GetValueOrDefault(prefix));

    /// <param name="changedAt">The revision of the key in the answer; 0 if the answer lacks the key.</param>
    public void OnSeen(string key, long revision, long changedAt, string what)
    {
        var last = byKey.GetValueOrDefault(key)?.FindLast(change => change.Revision <= revision);
        var expected = last is { Kind: KeyChangeKind.Set } ? last.Revision : 0;
        Require(changedAt == expected, OneRevision, $"{what} at {revision} has {key} of {changedAt}, but its last change was {last}");
        seenAt[key] = Math.Max(revision, seenAt.GetValueOrDefault(key));
    }

    private static Change Of(KeyChange change) => new(change.Revision, ClientValue.KeyText(change.Record.KeySpan), change.Kind);

    // The keys of one revision have no order.
    private static IEnumerable<Change> InOrder(Change[] changes) =>
        changes.OrderBy(change => change.Revision).ThenBy(change => change.Key, StringComparer.Ordinal);

    private int FirstAfter(long revision)
    {
        var (low, high) = (0, log.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = log[middle].Revision > revision ? (low, middle) : (middle + 1, high);
        }

        return low;
    }

    private sealed record Change(long Revision, string Key, KeyChangeKind Kind)
    {
        public override string ToString() => $"{Kind} {Key} at {Revision}";
    }
}
