namespace Keva.Cli.Commands.Copies;

/// <summary>A file cannot be imported.</summary>
/// <param name="problem">What is wrong with the file.</param>
/// <param name="place">The position of the problem in the file; null if the code that catches the exception adds the position.</param>
internal sealed class ImportException(string problem, string? place = null) : Exception(place is null ? problem : $"{place}: {problem}")
{
    public bool HasPlace => place is not null;
}
