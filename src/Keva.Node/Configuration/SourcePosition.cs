using System.Globalization;

namespace Keva.Node.Configuration;

/// <summary>A position in a configuration file.</summary>
/// <param name="File">The path of the file as the user wrote it.</param>
/// <param name="Line">The line, counted from 1.</param>
/// <param name="Column">The column in Unicode characters, counted from 1.</param>
internal readonly record struct SourcePosition(string File, int Line, int Column)
{
    /// <summary>The position as <c>file:line</c>, as in compiler messages.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{File}:{Line}");
}
