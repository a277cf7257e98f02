using Keva.Tests;

namespace Keva.Cluster.Tests.Released;

/// <summary>
/// The differences from a release that CHANGELOG.md declares. An item below "Upgrade steps" declares a line of the release's lists with a
/// comment, which readers do not see: <c>&lt;!-- differs: LINE --&gt;</c>. If LINE ends with three dots, it stands for each line that
/// begins with the text before the dots.
/// </summary>
internal sealed class Changelog
{
    private const string StepsHeading = "### Upgrade steps";
    private const string CommentStart = "<!-- differs: ";
    private const string CommentEnd = " -->";
    private const string Dots = "...";

    private readonly List<string> differences = [];

    /// <param name="lines">The changelog, with the newest section first.</param>
    /// <param name="release">Only the sections above this release's section count.</param>
    /// <exception cref="FormatException">The release has no section, or a comment is malformed or belongs to no upgrade step.</exception>
    public Changelog(IEnumerable<string> lines, string release)
    {
        var isAmongSteps = false;
        var isInStep = false;
        foreach (var line in lines)
        {
            if (line.Split(' ') is ["##", var version, ..] && version == release)
            {
                return;
            }

            if (line.StartsWith('#'))
            {
                isAmongSteps = line == StepsHeading;
            }

            if (line.Length > 0 && line[0] != ' ')
            {
                isInStep = isAmongSteps && BeginsItem(line);
            }

            if (line.Contains(CommentStart, StringComparison.Ordinal))
            {
                differences.Add(ReadComment(line.Trim(), isInStep));
            }
        }

        throw new FormatException($"The changelog has no section '## {release}'.");
    }

    /// <summary>What the repository declares about the latest release.</summary>
    public static Changelog Current => new(File.ReadLines(Repository.PathOf("CHANGELOG.md")), Releases.NeighbourVersion);

    public bool Declares(string line) => differences.Exists(difference => difference.EndsWith(Dots, StringComparison.Ordinal)
        ? line.StartsWith(difference[..^Dots.Length], StringComparison.Ordinal)
        : line == difference);

    private static bool BeginsItem(string line) => line.Split(' ')[0] is "-" or [>= '0' and <= '9', .., '.'];

    private static string ReadComment(string comment, bool isInStep)
    {
        var isAlone = comment.StartsWith(CommentStart, StringComparison.Ordinal) && comment.EndsWith(CommentEnd, StringComparison.Ordinal);
        if (!isInStep || !isAlone)
        {
            throw new FormatException($"This comment needs an indented line of its own, in an item below '{StepsHeading}': {comment}");
        }

        return comment[CommentStart.Length..^CommentEnd.Length];
    }
}
