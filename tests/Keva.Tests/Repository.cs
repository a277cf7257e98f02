namespace Keva.Tests;

/// <summary>Finds the files of the repository: sources, pages, and what is shipped beside the program.</summary>
internal static class Repository
{
    public static string Root { get; } = FindRoot();

    /// <summary>The pages of the manual, as paths below <c>docs</c>.</summary>
    public static IEnumerable<string> ManualPages => Directory.GetFiles(PathOf("docs"), "*.md", SearchOption.AllDirectories)
        .Select(path => Path.GetRelativePath(PathOf("docs"), path))
        .Where(page => Path.GetDirectoryName(page) != "development");

    public static string PathOf(params string[] parts) => Path.Combine([Root, .. parts]);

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
