using Keva.Node.Base.Text;

namespace Keva.Tests.Node.Base;

public sealed class NameSuggestionTests
{
    [Theory]
    [InlineData("", "", 0)]
    [InlineData("", "abc", 3)]
    [InlineData("abc", "abc", 0)]
    [InlineData("ABC", "abc", 0)]
    [InlineData("a_b", "a-b", 0)]
    [InlineData("abc", "acb", 1)]
    [InlineData("abc", "abxc", 1)]
    [InlineData("abc", "ac", 1)]
    [InlineData("kitten", "sitting", 3)]
    public void The_edit_distance_is_symmetric_and_counts_each_kind_of_typo(string one, string other, int expected)
    {
        Assert.Equal(expected, NameSuggestion.Distance(one, other));
        Assert.Equal(expected, NameSuggestion.Distance(other, one));
    }

    [Fact]
    public void Only_a_similar_name_is_suggested()
    {
        string[] candidates = ["keva_port", "user_port", "identity"];
        Assert.Equal("; did you mean 'user_port'?", NameSuggestion.Suggest("usr_port", candidates));
        Assert.Equal("", NameSuggestion.Suggest("password", candidates));
        Assert.Equal("", NameSuggestion.Suggest(new string('x', 100_000), candidates));
    }
}
