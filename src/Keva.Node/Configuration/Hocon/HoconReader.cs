using System.Text;

namespace Keva.Node.Configuration.Hocon;

/// <summary>
/// Reads HOCON (https://github.com/lightbend/config/blob/main/HOCON.md). Supports the whole syntax, except for the features that
/// docs/reference/CONFIGURATION.md lists; if a file uses one of those, the error names the feature. No input can make the reader hang,
/// exhaust the stack or use unlimited memory, because there are limits on nesting, on includes, and on the size of expanded substitutions.
/// </summary>
internal static class HoconReader
{
    /// <summary>The maximum nesting depth of objects and arrays in a file. Each element of a dotted path counts as one level.</summary>
    public const int MaxDepth = 128;

    /// <summary>The maximum depth of files nested by <c>include</c>.</summary>
    public const int MaxIncludeDepth = 16;

    /// <summary>The maximum number of includes in a configuration.</summary>
    public const int MaxIncludes = 64;

    /// <summary>
    /// Reads several files as one configuration, as if they were concatenated. Later values override earlier ones, and a substitution can
    /// refer to a value in any of the files.
    /// </summary>
    /// <exception cref="ConfigurationSyntaxException">One of the files is not valid, or a substitution has no value.</exception>
    public static HoconObject Read(IEnumerable<HoconSource> sources, HoconReaderOptions? options = null)
    {
        options ??= new HoconReaderOptions();
        var includes = new HoconIncludes(options.Includes);
        ObjectNode? root = null;
        foreach (var source in sources)
        {
            var parsed = HoconParser.Parse(source, includes);
            if (root is null)
            {
                root = parsed;
            }
            else
            {
                root.MergeFrom(parsed);
            }
        }

        return new HoconResolver(root ?? new ObjectNode(default), options.Environment).Resolve();
    }

    /// <summary>Reads a single text.</summary>
    /// <inheritdoc cref="Read(IEnumerable{HoconSource}, HoconReaderOptions?)"/>
    public static HoconObject Read(string name, string text, HoconReaderOptions? options = null) =>
        Read([new HoconSource(name, Encoding.UTF8.GetBytes(text))], options);
}
