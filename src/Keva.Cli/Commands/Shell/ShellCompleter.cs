using Keva.Cli.Commands.Completion;

namespace Keva.Cli.Commands.Shell;

/// <summary>The possible completions of the word at the cursor.</summary>
/// <param name="From">The index at which that word begins.</param>
/// <param name="Typed">The part of the word that the user has typed.</param>
/// <param name="Words">All matching words, in the order in which they are listed.</param>
internal sealed record Completions(int From, string Typed, IReadOnlyList<string> Words)
{
    /// <summary>The longest common prefix of these words.</summary>
    public string CommonPrefix => Words.Count == 0
        ? ""
        : Words.Aggregate((one, other) => one[..one.Zip(other).TakeWhile(pair => pair.First == pair.Second).Count()]);
}

/// <summary>Completes commands, options and names at the prompt.</summary>
internal static class ShellCompleter
{
    /// <param name="root">The program's commands.</param>
    /// <param name="typed">The line up to the cursor.</param>
    /// <param name="extraWords">Additional words to suggest at the beginning of the line, such as <c>exit</c>.</param>
    public static Completions Complete(CompletionNode root, string typed, IEnumerable<string> extraWords)
    {
        var parsed = ShellWords.Split(typed);
        var isNewWord = parsed.LastStart == typed.Length;
        var current = isNewWord ? "" : parsed.Words[^1];
        var before = isNewWord ? parsed.Words : [.. parsed.Words.SkipLast(1)];
        if (before is ["keva", ..])
        {
            before = [.. before.Skip(1)];
        }

        var node = root;
        foreach (var word in before)
        {
            node = node.Commands.FirstOrDefault(command => command.Name == word) ?? node;
        }

        var option = before.Count > 0
            ? node.Options.FirstOrDefault(option => option.TakesValue && option.Names.Contains(before[^1], StringComparer.Ordinal))
            : null;
        var names = node.Commands.Select(command => command.Name).Concat(node.Values).Concat(before.Count == 0 ? extraWords : []).ToList();
        var offered = current.StartsWith('-') || names.Count == 0 ? node.Options.Select(one => one.Name) : names;
        var words = option is not null ? option.Values : offered;
        return new Completions(parsed.LastStart, current, [.. words.Where(word => word.StartsWith(current, StringComparison.Ordinal))]);
    }
}
