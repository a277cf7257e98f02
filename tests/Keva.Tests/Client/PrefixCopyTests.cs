using System.Text;
using Keva.Client;
using Keva.Client.Mirroring;

namespace Keva.Tests.Client;

/// <summary>How a mirror builds its snapshots.</summary>
public sealed class PrefixCopyTests
{
    private readonly PrefixCopy copy = new("", maxBytes: 1000);

    [Fact]
    public void Pages_of_different_revisions_give_no_snapshot_until_the_changes_have_reached_the_newest_page()
    {
        copy.Add(Page(5, Key("a", "old", 5)));
        copy.Add(Page(8, Key("z", "new", 7)));
        Assert.Equal((5, null), (copy.Revision, copy.ToSnapshot()));

        copy.Apply([Set("y", "brief", 6), Delete("z", 6)], reached: 6);
        copy.Apply([Set("a", "new", 7), Delete("y", 7), Set("z", "new", 7)], reached: 7);
        Assert.Null(copy.ToSnapshot());

        copy.Apply([], reached: 8);
        Assert.Equal("8: a=new z=new", Describe());
    }

    [Fact]
    public void The_limit_applies_to_whole_revisions_and_deleted_keys_free_their_bytes()
    {
        var large = new string('x', 600);
        copy.Add(Page(1, Key("a", large, 1)));
        copy.Apply([Set("b", large, 2), Delete("a", 2)], reached: 2);
        copy.Apply([Set("b", large, 3)], reached: 3);

        Assert.Equal(KevaMirror.TooLarge, Assert.Throws<KevaException>(() => copy.Apply([Set("a", large, 4)], reached: 4)).Code);
    }

    [Fact]
    public void A_key_that_is_not_UTF8_never_changes_the_key_with_the_same_text()
    {
        copy.Add(Page(1, Key("\uFFFD", "text", 1), Key("\uFFFD", "binary", 1) with { Bytes = [0xFF] }));
        copy.Apply([Delete("\uFFFD", 2) with { HasBinaryKey = true }], reached: 2);

        Assert.Equal("2: \uFFFD=text", Describe());
    }

    [Fact]
    public void Each_version_of_the_trie_keeps_its_own_keys()
    {
        var (random, trie, model) = (new Random(1), EntryTrie.Empty, new SortedDictionary<string, KevaEntry>(StringComparer.Ordinal));
        List<(EntryTrie Trie, KevaEntry[] Entries)> versions = [];
        foreach (var shareOfSets in new[] { 1, 0.5, 0, 0, 0.9 })
        {
            for (var step = 0; step < 10_000; step++)
            {
                var key = $"k{random.Next(2000)}";
                Assert.Same(model.GetValueOrDefault(key), trie.Find(key));
                model.Remove(key);
                trie = trie.With(key, random.NextDouble() < shareOfSets ? model[key] = new KevaEntry(key, default, step) : null);
            }

            versions.Add((trie, [.. model.Values]));
        }

        Assert.All(versions, version => Assert.Equal(version.Entries, version.Trie.Sorted));
        Assert.All(versions, version => Assert.Equal(version.Entries.Length, version.Trie.Count));
    }

    private static KevaPage Page(long revision, params KevaKey[] keys) => new(keys, [], Next: null, revision);

    private static KevaKey Key(string key, string value, long revision) => new(key, revision) { Value = Encoding.UTF8.GetBytes(value) };

    private static KevaChange Set(string key, string value, long revision) =>
        new(KevaChangeKind.Set, key, Encoding.UTF8.GetBytes(value), revision);

    private static KevaChange Delete(string key, long revision) => new(KevaChangeKind.Deleted, key, default, revision);

    private string? Describe() => copy.ToSnapshot() is { } snapshot
        ? $"{snapshot.Revision}: {string.Join(' ', snapshot.Entries.Select(entry => $"{entry.Key}={entry.Text}"))}"
        : null;
}
