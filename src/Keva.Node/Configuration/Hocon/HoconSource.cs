using System.Collections.Immutable;

namespace Keva.Node.Configuration.Hocon;

/// <summary>The text of a configuration file, and its name.</summary>
/// <param name="Name">The file name to show in error messages and source positions.</param>
/// <param name="Utf8">The content of the file.</param>
/// <param name="FullPath">The path on the disk; null if the text is built in. Only files on the disk can include others.</param>
internal sealed record HoconSource(string Name, ReadOnlyMemory<byte> Utf8, string? FullPath = null);

/// <summary>
/// Finds the file that an <c>include</c> names. A relative name is relative to the including file.
/// </summary>
/// <returns>Null if the file does not exist.</returns>
/// <exception cref="IOException">The file exists but cannot be read. The message says why.</exception>
internal delegate HoconSource? HoconIncludeReader(HoconSource includingFile, string name);

/// <summary>Gives a <see cref="HoconReader"/> access to environment variables and included files.</summary>
internal sealed record HoconReaderOptions
{
    /// <summary>
    /// The variables that a substitution falls back to if no file defines its path. An empty variable yields an empty string.
    /// </summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Reads included files. If this is null, every include is refused.</summary>
    public HoconIncludeReader? Includes { get; init; }
}
