using System.Text;
using Keva.Node.Gateway;
using Keva.Node.Group.State;
using Keva.Tests.Store;

namespace Keva.Tests.Node.Group.State;

/// <summary>Pages of keys for users.</summary>
public sealed class KeyRangeTests
{
    private readonly StoreReplica replica = new();

    [Fact]
    public void A_page_has_the_metadata_of_each_key_and_values_only_on_request()
    {
        replica.Set("a", "one");
        replica.Set("b", "");
        replica.Set("a", "second");

        var page = KeyListing.Of(replica.Machine, new KeyRange { WithValues = true });
        var bare = KeyListing.Of(replica.Machine, new KeyRange());

        Assert.Equal((3L, null), (page.StoreRevision, page.Next));
        Assert.Equal([("a", "second", 6, 3L, 1L, 2L), ("b", "", 0, 2L, 2L, 1L)], page.Keys.Select(key =>
            (TextOf(key.Key), TextOf(key.Value), key.ValueLength, key.ModRevision, key.CreateRevision, key.Version)));
        Assert.Equal([("", 6), ("", 0)], bare.Keys.Select(key => (TextOf(key.Value), key.ValueLength)));
    }

    [Theory]
    [InlineData("", "", "a/ c x/ z")]
    [InlineData("a/", "", "a/ a/1 a/b/ a/c a/d/")]
    [InlineData("a/", "a/b", "a/b/ a/c a/d/")]
    [InlineData("a/", "a/b/", "a/c a/d/")]
    [InlineData("a/", "a/b/1", "a/c a/d/")]
    [InlineData("a/", "a/d/", "")]
    [InlineData("a/", "b", "")]
    [InlineData("a/b/", "", "a/b/1 a/b/2/")]
    [InlineData("a", "", "a/")]
    [InlineData("a", "a/", "")]
    public void A_delimiter_folds_keys_into_prefixes_and_the_next_page_skips_the_folded_keys(string prefix, string after, string names)
    {
        foreach (var key in new[] { "a/", "a/1", "a/b/1", "a/b/2/3", "a/b/2/4", "a/c", "a/d/1", "c", "x/1", "x/2", "z" })
        {
            replica.Set(key, "");
        }

        var page = KeyListing.Of(replica.Machine, RangeOf(prefix, after, "/", 1000));

        Assert.Equal(names, string.Join(' ', NamesOf(page)));
        Assert.All(page.Prefixes, folded => Assert.EndsWith("/", TextOf(folded), StringComparison.Ordinal));
        Assert.Equal(names, string.Join(' ', Pages(RangeOf(prefix, after, "/", 1)).SelectMany(NamesOf)));
    }

    [Fact]
    public void A_page_exceeds_4_MiB_only_for_a_single_oversized_value()
    {
        replica.Set("a", new string('v', 5 * 1024 * 1024));
        for (var i = 0; i < 10; i++)
        {
            replica.Set($"b{i}", new string('v', 1024 * 1024 - 2));
        }

        var pages = Pages(new KeyRange { WithValues = true }).Select(page => page.Keys.Count);

        Assert.Equal([1, 4, 4, 2], pages);
        Assert.Equal(11, KeyListing.Of(replica.Machine, new KeyRange()).Keys.Count);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(-1, 1)]
    [InlineData(2000, 1000)]
    public void A_limit_out_of_range_is_clamped(int limit, int count)
    {
        for (var i = 0; i < 1001; i++)
        {
            replica.Set($"k{i}", "");
        }

        Assert.Equal(count, KeyListing.Of(replica.Machine, new KeyRange { Limit = limit }).Keys.Count);
    }

    [Fact]
    public void Listing_supports_binary_keys_and_delimiters()
    {
        foreach (var key in new byte[][] { [0xFD], [0xFE], [0xFE, 0xFE], [0xFE, 0xFE, 1] })
        {
            replica.Set(key, []);
        }

        var page = KeyListing.Of(replica.Machine, new KeyRange { Delimiter = new byte[] { 0xFE } });

        Assert.Equal([[0xFD]], page.Keys.Select(key => key.Key.ToArray()));
        Assert.Equal([[0xFE]], page.Prefixes.Select(folded => folded.ToArray()));
    }

    [Fact]
    public void Paged_listing_matches_a_naive_implementation()
    {
        var random = new Random(11);
        for (var round = 0; round < 300; round++)
        {
            var store = new StoreReplica();
            var keys = Enumerable.Range(0, random.Next(60))
                .Select(_ => RandomText(random, 6))
                .Where(key => key.Length > 0)
                .ToHashSet(StringComparer.Ordinal);
            foreach (var key in keys)
            {
                store.Set(key, "");
            }

            var (prefix, after, delimiter) = (RandomText(random, 2), RandomText(random, 5), RandomText(random, 2));
            var pages = Pages(RangeOf(prefix, after, delimiter, random.Next(1, 8)), store).ToList();

            Assert.Equal(Naive(keys, prefix, after, delimiter), pages.SelectMany(NamesOf));
            Assert.All(pages.SkipLast(1), page => Assert.NotEmpty(NamesOf(page)));
        }
    }

    /// <summary>
    /// The expected names, by their definition: each key up to the delimiter, without duplicates. Includes only names that sort after
    /// <paramref name="after"/>.
    /// </summary>
    private static IEnumerable<string> Naive(IEnumerable<string> keys, string prefix, string after, string delimiter) => keys
        .Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
        .Select(key => delimiter.Length > 0 && key.IndexOf(delimiter, prefix.Length, StringComparison.Ordinal) is >= 0 and var at
            ? key[..(at + delimiter.Length)]
            : key)
        .Distinct(StringComparer.Ordinal)
        .Where(name => string.CompareOrdinal(name, after) > 0)
        .Order(StringComparer.Ordinal);

    /// <summary>Uses few distinct letters, so that the texts have much in common.</summary>
    private static string RandomText(Random random, int longest) =>
        string.Concat(Enumerable.Range(0, random.Next(longest + 1)).Select(_ => "/ab"[random.Next(3)]));

    private static KeyRange RangeOf(string prefix, string after, string delimiter, int limit) => new()
    {
        Prefix = Encoding.UTF8.GetBytes(prefix),
        After = Encoding.UTF8.GetBytes(after),
        Delimiter = Encoding.UTF8.GetBytes(delimiter),
        Limit = limit,
    };

    private static IEnumerable<string> NamesOf(ListOutcome page) =>
        page.Keys.Select(key => TextOf(key.Key)).Concat(page.Prefixes.Select(TextOf)).Order(StringComparer.Ordinal);

    private static string TextOf(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    private IEnumerable<ListOutcome> Pages(KeyRange range) => Pages(range, replica);

    private static IEnumerable<ListOutcome> Pages(KeyRange range, StoreReplica store)
    {
        for (var next = (ReadOnlyMemory<byte>?)range.After; next is { } after;)
        {
            var page = KeyListing.Of(store.Machine, range with { After = after });
            yield return page;
            next = page.Next;
        }
    }
}
