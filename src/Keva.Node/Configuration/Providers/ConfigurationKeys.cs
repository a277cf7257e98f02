using Microsoft.Extensions.Configuration;

namespace Keva.Node.Configuration.Providers;

/// <summary>
/// Gives each value in a file the key that Microsoft.Extensions.Configuration expects. A colon separates levels, and the elements of an
/// array have their indexes as keys. These keys are case-insensitive, and a name that contains a colon looks like two levels. So two values
/// of a file may get the same key. This class refuses such a file.
/// </summary>
internal sealed class ConfigurationKeys
{
    /// <summary>
    /// The maximum number of characters that all keys may have together. Each key repeats the names of all sections that enclose the value.
    /// Without this limit, a section with a long name and many values would take memory that grows with the square of the file's length.
    /// </summary>
    private const int MaxCharacters = 16 * 1024 * 1024;

    private readonly Dictionary<string, string?> values = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<string> path = [];
    private int characters;

    public IDictionary<string, string?> Values => values;

    public void Enter(string key) => path.Add(key);

    public void Leave() => path.RemoveAt(path.Count - 1);

    public void Add(string? value, SourcePosition position)
    {
        var key = ConfigurationPath.Combine(path);
        characters += key.Length;
        if (characters > MaxCharacters)
        {
            throw new ConfigurationSyntaxException(position, "the names of the groups around the values are too long");
        }

        if (!values.TryAdd(key, value))
        {
            throw new ConfigurationSyntaxException(
                position, $"the key '{key}' is given twice; upper and lower case count as the same, and so do dots and colons");
        }
    }
}
