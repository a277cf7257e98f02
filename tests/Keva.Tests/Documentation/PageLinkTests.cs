using System.Text.RegularExpressions;

namespace Keva.Tests.Documentation;

/// <summary>Every link from a page to a file or to a heading leads somewhere.</summary>
[Trait(Tier.Name, Tier.Conventions)]
public sealed partial class PageLinkTests
{
    public static TheoryData<string> Pages => new(
        Directory.GetFiles(Repository.PathOf("docs"), "*.md", SearchOption.AllDirectories)
            .Append(Repository.PathOf("README.md"))
            .Append(Repository.PathOf("CHANGELOG.md"))
            .Append(Repository.PathOf("CONTRIBUTING.md"))
            .Append(Repository.PathOf(".github", "SECURITY.md"))
            .Append(Repository.PathOf("samples", "README.md"))
            .Append(Repository.PathOf("tests", "Keva.Cluster.Tests", "Promises", "README.md"))
            .Append(Repository.PathOf("simulator", "Keva.Simulator", "Planted", "README.md"))
            .Select(path => Path.GetRelativePath(Repository.Root, path)));

    [Theory]
    [MemberData(nameof(Pages))]
    public void Every_link_of_a_page_leads_to_a_file_and_a_heading(string page)
    {
        var path = Repository.PathOf(page);
        var broken = Link().Matches(File.ReadAllText(path))
            .Select(match => match.Groups["target"].Value)
            .Where(target => !target.Contains("://", StringComparison.Ordinal) && !TargetExists(path, target));

        Assert.Empty(broken);
    }

    private static bool TargetExists(string page, string target)
    {
        var (file, heading) = target.IndexOf('#', StringComparison.Ordinal) is var mark and >= 0
            ? (target[..mark], target[(mark + 1)..])
            : (target, "");
        var path = file.Length == 0 ? page : Path.Combine(Path.GetDirectoryName(page)!, file);
        return heading.Length == 0
            ? Path.Exists(path)
            : File.Exists(path) && File.ReadLines(path).Where(line => line.StartsWith('#')).Any(line => AnchorOf(line) == heading);
    }

    // Builds the anchor in the same way as GitHub.
    private static string AnchorOf(string heading) =>
        string.Concat(heading.TrimStart('#').Trim().ToLowerInvariant().Where(c => char.IsLetterOrDigit(c) || c is ' ' or '-' or '_'))
            .Replace(' ', '-');

    [GeneratedRegex(
        @"\]\((?<target>[^)\s]+)\)", RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Link();
}
