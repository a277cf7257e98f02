using Keva.Node.Backups.Files;
using Keva.Node.Base.Text;

namespace Keva.Node.Recovery.Restores;

/// <summary>Says how to spread the keys of a restored cluster as they were spread in the backup.</summary>
internal static class SpreadAdvice
{
    /// <summary>One command for each spread prefix, the shorter prefixes first. Empty if the backup has no spread keys.</summary>
    public static IEnumerable<string> CommandsFor(BackupDescription backup)
    {
        var rules = (backup.Rules ?? []).OrderBy(rule => rule.Prefix, StringComparer.Ordinal).ToArray();
        var replicas = (backup.Parts ?? []).Select(part => part.Replicas).DefaultIfEmpty().Max();
        foreach (var spread in rules.Where(rule => rule.Parts > 0))
        {
            // A longer prefix with another delimiter waits in the main group for its own command.
            var kept = rules.Where(rule => rule.Space.Length == 0 && ParentOf(rule, rules) == spread);
            string[] words =
            [
                "keva",
                "spread",
                .. spread.Prefix.Length > 0 ? [Quote(spread.Prefix)] : Array.Empty<string>(),
                .. spread.Together.Length > 0 ? ["--together", Quote(spread.Together)] : Array.Empty<string>(),
                .. kept.SelectMany(rule => new[] { "--keep", Quote(rule.Prefix) }),
                .. replicas > 0 ? ["--replicas", FormattableString.Invariant($"{replicas}")] : Array.Empty<string>(),
            ];
            yield return string.Join(' ', words);
        }
    }

    private static BackupRule? ParentOf(BackupRule rule, BackupRule[] rules) =>
        rules.LastOrDefault(other => other != rule && rule.Prefix.StartsWith(other.Prefix, StringComparison.Ordinal));

    private static string Quote(string text) => OneLine.Format(ShellWord.Quote(text));
}
