namespace Keva.Cli.Commands.ImportExport;

/// <summary>A file cannot be imported.</summary>
/// <param name="problem">What is wrong with the file.</param>
/// <param name="location">The position of the problem in the file; null if the code that catches the exception adds the position.</param>
internal sealed class ImportException(string problem, string? location = null)
    : Exception(location is null ? problem : $"{location}: {problem}")
{
    public bool HasLocation => location is not null;
}
