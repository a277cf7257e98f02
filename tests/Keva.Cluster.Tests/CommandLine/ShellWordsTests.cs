using Keva.Cli.Commands.Shell;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class ShellWordsTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("  ", "")]
    [InlineData("kv get a", "kv|get|a")]
    [InlineData("  kv\tget   a ", "kv|get|a")]
    [InlineData("kv set a 'b c'", "kv|set|a|b c")]
    [InlineData("kv set a \"b c\"", "kv|set|a|b c")]
    [InlineData("a'b'\"c\"d", "abcd")]
    [InlineData("a ''", "a|")]
    [InlineData("a\\ b", "a b")]
    [InlineData("'a\\b'", "a\\b")]
    [InlineData("\"a\\\"b\\\\c\\d\"", "a\"b\\c\\d")]
    [InlineData("\"it's\" '\"'", "it's|\"")]
    [InlineData("a\\", "a\\")]
    public void A_line_is_split_into_words_by_POSIX_shell_rules(string line, string words)
    {
        var parsed = ShellWords.Split(line);

        Assert.Null(parsed.OpenQuote);
        Assert.Equal(words, string.Join('|', parsed.Words));
    }

    [Theory]
    [InlineData("kv set a 'b", '\'')]
    [InlineData("kv set a \"b'", '"')]
    public void An_unclosed_quote_is_reported(string line, char quote) => Assert.Equal(quote, ShellWords.Split(line).OpenQuote);

    [Theory]
    [InlineData("")]
    [InlineData("plain")]
    [InlineData("two words")]
    [InlineData("it's")]
    [InlineData("\"")]
    [InlineData("back\\slash")]
    [InlineData("ключ")]
    [InlineData("#")]
    public void A_quoted_word_parses_back_to_the_same_word(string word) =>
        Assert.Equal([word], ShellWords.Split(ShellWords.Quote(word)).Words);
}
