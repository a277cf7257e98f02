namespace Keva.Node.Configuration.Hocon;

/// <summary>
/// Opens included files, within limits: a file must not include itself, includes must not be nested too deeply, and there must not be too
/// many includes in total.
/// </summary>
internal sealed class HoconIncludes(HoconIncludeReader? reader)
{
    private readonly Stack<string> open = new();
    private int count;

    /// <summary>Parses the named file. <paramref name="at"/> is the path in the tree where the file's content belongs.</summary>
    public ObjectNode Include(HoconSource includingFile, string name, IReadOnlyList<string> at, SourcePosition position)
    {
        if (reader is null || includingFile.FullPath is null)
        {
            throw new ConfigurationSyntaxException(position, "include is not possible here: this is not a file on the disk");
        }

        if (open.Count == HoconReader.MaxIncludeDepth)
        {
            throw new ConfigurationSyntaxException(position, $"includes are nested more than {HoconReader.MaxIncludeDepth} files deep");
        }

        if (++count > HoconReader.MaxIncludes)
        {
            throw new ConfigurationSyntaxException(position, $"there are more than {HoconReader.MaxIncludes} includes");
        }

        var included = Find(includingFile, name, position);
        if (string.Equals(included.FullPath, includingFile.FullPath, StringComparison.Ordinal)
            || open.Contains(included.FullPath, StringComparer.Ordinal))
        {
            throw new ConfigurationSyntaxException(position, $"the file '{name}' would include itself");
        }

        open.Push(includingFile.FullPath);
        var parsed = HoconParser.Parse(included, this, at);
        open.Pop();
        return parsed;
    }

    private HoconSource Find(HoconSource includingFile, string name, SourcePosition position)
    {
        try
        {
            // The HOCON specification says to ignore a missing file. But then a misspelled file name would make the node start with default
            // settings that nobody chose. So a missing file is an error here, as with required("…").
            return reader!(includingFile, name)
                ?? throw new ConfigurationSyntaxException(position, $"the included file '{name}' does not exist");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationSyntaxException(position, $"the included file '{name}' cannot be read: {failure.Message}", failure);
        }
    }
}
