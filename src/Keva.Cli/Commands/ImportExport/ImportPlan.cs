namespace Keva.Cli.Commands.ImportExport;

/// <summary>The options of an import.</summary>
/// <param name="Path">The path of the file, or <c>-</c> for the standard input.</param>
/// <param name="IsDryRun">Whether to check the keys without writing them.</param>
/// <param name="IsCreateOnly">Whether to skip keys that already exist in the cluster.</param>
/// <param name="Skip">How many keys at the beginning of the file to skip.</param>
internal sealed record ImportPlan(string Path, bool IsDryRun, bool IsCreateOnly, long Skip);
