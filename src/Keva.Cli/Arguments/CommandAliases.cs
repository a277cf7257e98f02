using System.CommandLine;

namespace Keva.Cli.Arguments;

/// <summary>
/// Translates the forms that users know from other tools into Keva's own, such as <c>keva put a 1</c> or Petabridge.Cmd's
/// <c>HOST:PORT cluster down -a ADDRESS</c>. Only words that are no command are translated, so every valid command line keeps its meaning.
/// </summary>
internal static class CommandAliases
{
    private static readonly Dictionary<string, string> Synonyms = new(StringComparer.Ordinal)
    {
        ["put"] = "set",
        ["del"] = "delete",
        ["rm"] = "delete",
        ["ls"] = "list",
        ["increment"] = "incr",
    };

    /// <summary>Returns the words that the parser should see.</summary>
    public static IReadOnlyList<string> Translate(Command root, IReadOnlyList<string> typed)
    {
        string[] words = typed.ToArray() switch
        {
            ["version"] => ["--version"],
            ["help", .. var topic] => [.. topic, "--help"],
            [var node] when IsNode(node) && Find(root, "shell") is not null => ["--address", node, "shell"],
            [var node, .. var rest] when IsNode(node) => ["--address", node, .. rest],
            var others => others,
        };
        var first = Math.Min(LeadingOptions.CountWords(words), words.Length);
        return LeadingOptions.MoveAfterCommand(root, [.. words[..first], .. TranslateCommand(root, words[first..])]);
    }

    // A directive of the parser, such as [suggest:5], is in brackets and may also contain a colon.
    private static bool IsNode(string word) => word is not (['-', ..] or ['[', .., ']']) && word.Contains(':', StringComparison.Ordinal);

    private static Command? Find(Command parent, string name) => parent.Subcommands.FirstOrDefault(sub => sub.Name == name);

    private static Command? FindSimilar(Command parent, string word) =>
        Find(parent, word) ?? (Synonyms.TryGetValue(word, out var name) ? Find(parent, name) : null);

    private static string[] TranslateCommand(Command root, string[] words) => words switch
    {
        ["status", .. var rest] => ["cluster", "status", .. rest],
        [var word, .. var rest] when Find(root, word) is null && FindSimilar(Find(root, "kv")!, word) is { } ofKeys =>
            ["kv", ofKeys.Name, .. rest],

        // Petabridge.Cmd names a member with -a, and its 'leave -a' removes that member.
        ["cluster", "leave", .. var rest] when NamesMember(rest) =>
            ["cluster", "remove", .. WithoutMemberOption(rest)],
        ["cluster", ("down" or "remove" or "join") and var change, .. var rest] when NamesMember(rest) =>
            ["cluster", change, .. WithoutMemberOption(rest)],
        [var parent, var word, .. var rest] when Find(root, parent) is { } group && FindSimilar(group, word) is { } command =>
            [parent, command.Name, .. rest],
        _ => words,
    };

    private static bool NamesMember(string[] words) => words.Zip(words.Skip(1)).Any(pair => pair.First == "-a" && IsNode(pair.Second));

    private static IEnumerable<string> WithoutMemberOption(string[] words) => words.Where(word => word != "-a");
}
