namespace Keva.Tests;

/// <summary>Finds the files of the repository: sources, pages, and what is shipped beside the program.</summary>
internal static class Repository
{
    private static readonly HashSet<string>? StageInputs =
        Environment.GetEnvironmentVariable("KEVA_STAGE_INPUTS") is { } list ? File.ReadLines(list).ToHashSet(StringComparer.Ordinal) : null;

    public static string Root { get; } = FindRoot();

    /// <summary>The pages of the manual, as paths below <c>docs</c>.</summary>
    public static IEnumerable<string> ManualPages => Directory.GetFiles(PathOf("docs"), "*.md", SearchOption.AllDirectories)
        .Select(path => Path.GetRelativePath(PathOf("docs"), path))
        .Where(page => Path.GetDirectoryName(page) != "development");

    /// <summary>Throws if the running stage does not name the file as an input. Its result would outlive a change of that file.</summary>
    public static string PathOf(params string[] parts)
    {
        var path = Path.Combine([Root, .. parts]);
        var name = Path.GetRelativePath(Root, path).Replace('\\', '/');
        return StageInputs is null || StageInputs.Contains(name) || !File.Exists(path)
            ? path
            : throw new InvalidOperationException($"This stage reads {name}, so scripts/lib/inputs.sh must name that file for the stage.");
    }

    private static string FindRoot()
    {
        for (var directory = new DirectoryInfo(AppContext.BaseDirectory); directory is not null; directory = directory.Parent)
        {
            if (File.Exists(Path.Combine(directory.FullName, "Keva.sln")))
            {
                return directory.FullName;
            }
        }

        throw new InvalidOperationException("the tests must run from inside the repository");
    }
}
