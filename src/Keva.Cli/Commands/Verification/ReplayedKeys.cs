using System.Globalization;
using Keva.Client;

namespace Keva.Cli.Commands.Verification;

/// <summary>Applies the changes of a watch to a first list, and compares the result with later lists.</summary>
internal sealed class ReplayedKeys(KevaPage first)
{
    private readonly Dictionary<string, long> revisions =
        first.Keys.ToDictionary(key => key.Key, key => key.Revision, StringComparer.Ordinal);
    private readonly Queue<KevaChange> changes = new();
    private readonly Queue<KevaPage> lists = new();
    private long applied;
    private long complete = first.Revision;

    /// <summary>How many lists were equal to the replayed keys.</summary>
    public long MatchingLists { get; private set; }

    /// <summary>The first contradiction; null if there is none.</summary>
    public string? Contradiction { get; private set; }

    /// <summary>How many changes and lists wait for each other.</summary>
    public int Waiting => changes.Count + lists.Count;

    public void Add(KevaChange change)
    {
        if (change.Revision <= complete)
        {
            Contradiction ??= Format($"a watch reported {change.Key} at revision {change.Revision}, after it had completed {complete}");
        }

        changes.Enqueue(change);
        complete = change.IsLastOfRevision ? change.Revision : change.Revision - 1;
        Compare();
    }

    public void Add(KevaPage list)
    {
        lists.Enqueue(list);
        Compare();
    }

    private static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private void Compare()
    {
        while (Contradiction is null && lists.TryPeek(out var list) && list.Revision <= complete)
        {
            lists.Dequeue();
            while (changes.TryPeek(out var change) && change.Revision <= list.Revision)
            {
                Apply(changes.Dequeue());
            }

            var listed = list.Keys.ToDictionary(key => key.Key, key => key.Revision, StringComparer.Ordinal);
            var wrong = listed.Keys.Union(revisions.Keys, StringComparer.Ordinal)
                .FirstOrDefault(key => Describe(listed, key) != Describe(revisions, key));
            if (list.Revision < applied)
            {
                Contradiction = Format($"a list is at revision {list.Revision}, but an earlier list had a change of revision {applied}");
            }
            else if (wrong is not null)
            {
                Contradiction = Format($"at revision {list.Revision}, {wrong} {Describe(listed, wrong)} in a list, ")
                    + $"but {Describe(revisions, wrong)} by a watch";
            }

            MatchingLists += Contradiction is null ? 1 : 0;
        }
    }

    private static string Describe(Dictionary<string, long> keys, string key) =>
        keys.TryGetValue(key, out var revision) ? Format($"has revision {revision}") : "is missing";

    private void Apply(KevaChange change)
    {
        applied = change.Revision;
        revisions.Remove(change.Key);
        if (change.Kind == KevaChangeKind.Set)
        {
            revisions[change.Key] = change.Revision;
        }
    }
}
