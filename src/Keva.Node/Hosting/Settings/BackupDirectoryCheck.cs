using Keva.Node.Configuration;

namespace Keva.Node.Hosting.Settings;

/// <summary>
/// Finds values of <c>backup.directory</c> that protect no data. A node only warns of them, because earlier releases started with them.
/// </summary>
internal static class BackupDirectoryCheck
{
    private const string Setting = "backup.directory";

    /// <summary>For <c>keva config check</c>. A node must not look at the directory while it starts, because a mount may hang.</summary>
    public static IEnumerable<ConfigurationProblem> Run(IEnumerable<SettingsLoadResult> nodes) => (
        from node in nodes
        let path = node.Settings!.Backup?.Directory
        let problem = FindMistake(node.Settings!) ?? (File.Exists(path) ? $"{Setting}: {path} is a file, and no directory" : null)
        where problem is not null
        select new ConfigurationProblem(node.Effective.Values.First(value => value.Path == Setting).Origin, problem))
        .DistinctBy(problem => problem.Message, StringComparer.Ordinal);

    /// <summary>Returns why no backup can be written; null if the setting's text shows no reason.</summary>
    public static string? FindMistake(NodeSettings settings) => settings.Backup switch
    {
        { Directory: var path } when path.Contains("://", StringComparison.Ordinal) =>
            $"{Setting} is a URL, but a node writes only to a directory of its machine. Name one, and copy the files from there",
        { Directory: "", Changes: true } =>
            $"backup.changes is on, but {Setting} is empty, so the node writes no changes. Name a directory",
        _ => null,
    };

    /// <summary>Returns why the backups would be lost together with the data; null if there is no such sign.</summary>
    public static string? FindRisk(NodeSettings settings) =>
        settings.Backup is { Directory: [_, ..] path, IsOwnFolder: false }
        && AsFolder(path).StartsWith(AsFolder(settings.WorkingDirectory), StringComparison.Ordinal)
            ? $"{Setting} is inside the working directory, so the backups are lost with it. Name a directory elsewhere, or leave it empty"
            : null;

    private static string AsFolder(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)) + Path.DirectorySeparatorChar;
}
