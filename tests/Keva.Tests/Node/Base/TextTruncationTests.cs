using System.Text;
using Keva.Node.Base.Text;
using Keva.Node.Http.Routes.Keys;

namespace Keva.Tests.Node.Base;

public sealed class TextTruncationTests
{
    [Theory]
    [InlineData("", 3, "")]
    [InlineData("abc", 3, "abc")]
    [InlineData("abcd", 3, "abc")]
    [InlineData("ab🗝", 3, "ab")]
    [InlineData("ab🗝", 4, "ab🗝")]
    [InlineData("a🗝b", 3, "a🗝")]
    public void Truncation_never_splits_a_surrogate_pair(string text, int max, string expected) =>
        Assert.Equal(expected, TextTruncation.Truncate(text, max).ToString());

    [Fact]
    public void A_parse_error_truncates_the_command_without_splitting_a_surrogate_pair()
    {
        var verb = "a" + string.Concat(Enumerable.Repeat("🗝", 100)); // the cut falls inside a surrogate pair
        var json = Encoding.UTF8.GetBytes($$"""{"cmd":"{{verb}}","key":"k"}""");

        Assert.False(JsonCommandParser.TryParse(json, 100, 100, out _, out var failure));

        Assert.Contains("'" + verb[..63] + "…'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_long_message_is_truncated_at_a_character_boundary() =>
        Assert.Equal(500, OneLine.Format("a" + string.Concat(Enumerable.Repeat("🗝", 600))).Length); // 499 and the ellipsis
}
