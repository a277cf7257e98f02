using Keva.Api;
using Keva.Client.Routing;

namespace Keva.Tests.Client;

/// <summary>The client finds a key's group as the nodes do. The expected parts come from an independent implementation.</summary>
public sealed class KeyLayoutTests
{
    [Theory]
    [InlineData("a", 1, 1, 23)]
    [InlineData("user:1", 1, 5, 16)]
    [InlineData("user:123", 0, 8, 59)]
    [InlineData("order/42/", 0, 3, 3)]
    [InlineData("cache/x/y", 0, 0, 20)]
    [InlineData("größe/€😀", 0, 7, 49)]
    public void The_client_hashes_a_stem_to_the_same_part_as_the_nodes(string stem, int ofTwo, int ofNine, int ofSixtyFour) => Assert.Equal(
        (0, ofTwo, ofNine, ofSixtyFour),
        (KeyLayout.PartOf(stem, 1), KeyLayout.PartOf(stem, 2), KeyLayout.PartOf(stem, 9), KeyLayout.PartOf(stem, 64)));

    [Fact]
    public void The_hash_covers_every_byte_of_a_key_of_maximum_length() => Assert.Equal(22, KeyLayout.PartOf(new string('k', 4096), 64));

    [Theory]
    [InlineData("order/42/total", "part:3")]
    [InlineData("order/42/items/1", "part:3")]
    [InlineData("order/42", "part:39")]
    [InlineData("order//x", "part:50")]
    [InlineData("tag:a::b::c", "part:56")]
    [InlineData("user:1/x", "part:1")]
    [InlineData("app/hot/1", "part:8")]
    [InlineData("app/1", "")]
    [InlineData("shop/1", "shop/")]
    [InlineData("future/1", "")]
    public void The_rule_with_the_longest_prefix_decides(string key, string group)
    {
        SpreadRuleModel[] rules =
        [
            new("", "parts"), new("app/", "main"), new("app/hot/", "parts"), new("future/", "unknown"), new("order/", "parts", "/"),
            new("shop/", "space"), new("tag:", "parts", "::"),
        ];

        Assert.Equal(group, new KeyLayout(new SpreadModel(Layout: 1, 64, rules, [])).GroupOf(key).Name);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(int.MaxValue)]
    public void A_layout_with_an_impossible_number_of_parts_leaves_the_keys_in_the_main_group(int parts) =>
        Assert.True(new KeyLayout(new SpreadModel(Layout: 1, parts, [new("", "parts")], [])).IsPlain);
}
