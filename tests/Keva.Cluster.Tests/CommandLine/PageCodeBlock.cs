using System.Text.RegularExpressions;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>Commands that a reader of a page copies into a shell, and what they print if the page says so.</summary>
/// <param name="Section">The heading above them.</param>
/// <param name="Commands">Each command in its order.</param>
internal sealed partial record PageCodeBlock(string Section, IReadOnlyList<(string Line, string? Printed)> Commands)
{
    private static readonly string[] OtherLanguages = ["", "text", "toml", "csharp", "python", "javascript"];

    /// <summary>The blocks of a page in <c>docs</c>, in their order.</summary>
    public static async Task<IReadOnlyList<PageCodeBlock>> ReadAllAsync(string page)
    {
        var section = "";
        var blocks = new List<PageCodeBlock>();
        foreach (Match match in HeadingOrFence().Matches(await File.ReadAllTextAsync(Repository.PathOf("docs", page))))
        {
            var language = match.Groups["language"];
            if (!language.Success)
            {
                section = match.Groups["heading"].Value;
            }
            else if (!OtherLanguages.Contains(language.Value, StringComparer.Ordinal))
            {
                var lines = match.Groups["text"].Value.Split('\n').Select(line => line.Trim()).Where(line => line.Length > 0);
                blocks.Add(new PageCodeBlock(section, language.Value switch
                {
                    "console" => [.. CommandAndOutput()
                        .Matches(match.Groups["text"].Value)
                        .Select(said => (said.Groups["line"].Value, (string?)said.Groups["printed"].Value.Trim()))],
                    _ => [.. lines.Where(line => line[0] != '#').Select(line => (line, (string?)null))],
                }));
            }
        }

        return blocks;
    }

    [GeneratedRegex(
        @"^(#+ (?<heading>[^\n]*)|(?<indent> *)```(?<language>\w*)\n(?<text>.*?)^\k<indent>```)$",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex HeadingOrFence();

    [GeneratedRegex(
        @"^\$ (?<line>.*)\n(?<printed>([^$].*\n|\n)*)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex CommandAndOutput();
}
