using System.Text;
using Keva.Extensions.Caching;

namespace Keva.Tests.Extensions;

public sealed class CacheKeysTests
{
    private static readonly CacheKeys Keys = new("cache/");

    [Theory]
    [InlineData("a")]
    [InlineData("user/42?x=1&y=ü")]
    [InlineData("🙂")]
    public void An_ordinary_name_is_appended_to_the_prefix_unchanged(string name) => Assert.Equal("cache/" + name, Keys.KeyOf(name));

    [Fact]
    public void Every_string_maps_to_a_distinct_valid_key()
    {
        var longest = new string('x', 4096 - "cache/".Length);
        string[] names =
        [
            "", "\0", "a\0", "a", "\ud800", "\ud801", "\udc00a", "\ufffd", longest, longest + "x",
            longest + "y", new('ü', 2046), new('ü', 5000),
            Keys.KeyOf("\0")["cache/".Length..], Keys.KeyOf("")["cache/".Length..],
        ];
        var keys = names.Select(Keys.KeyOf).ToArray();

        Assert.Distinct(keys, StringComparer.Ordinal);
        Assert.All(keys, key =>
        {
            Assert.InRange(new UTF8Encoding(false, throwOnInvalidBytes: true).GetByteCount(key), 1, 4096);
            Assert.DoesNotContain('\0', key);
            Assert.StartsWith("cache/", key, StringComparison.Ordinal);
        });
    }
}
