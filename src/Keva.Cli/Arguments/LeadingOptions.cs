using System.CommandLine;
using Keva.Cli.Connection;

namespace Keva.Cli.Arguments;

/// <summary>
/// Some options select the node to connect to. Users may write these options before the command, as in etcdctl and kubectl: <c>keva
/// --address URL kv get a</c>. This class moves these options so that they follow the command, because the parser expects them there.
/// </summary>
internal static class LeadingOptions
{
    private static readonly HashSet<string> Names = NamesOf(new NodeOptions());

    /// <param name="root">All commands.</param>
    /// <param name="words">A command line.</param>
    /// <returns>The command line with these options placed after the command.</returns>
    public static IReadOnlyList<string> MoveAfterCommand(Command root, IReadOnlyList<string> words)
    {
        var first = CountWords(words);
        var end = first;
        for (var command = root; end < words.Count && command.Subcommands.FirstOrDefault(sub => sub.Name == words[end]) is { } next; end++)
        {
            command = next;
        }

        return first == 0 || end <= first ? words : [.. words.Skip(first).Take(end - first), .. words.Take(first), .. words.Skip(end)];
    }

    /// <summary>How many words these options take up. If the last option lacks its value, the result exceeds the number of words.</summary>
    public static int CountWords(IReadOnlyList<string> words)
    {
        var count = 0;
        while (count < words.Count && Names.Contains(words[count].Split('=')[0]))
        {
            count += words[count].Contains('=', StringComparison.Ordinal) ? 1 : 2;
        }

        return count;
    }

    private static HashSet<string> NamesOf(NodeOptions options)
    {
        var command = new Command("any");
        options.AddTo(command);
        return [with(StringComparer.Ordinal), .. command.Options.SelectMany(option => option.Aliases.Prepend(option.Name))];
    }
}
