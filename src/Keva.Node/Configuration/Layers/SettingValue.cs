namespace Keva.Node.Configuration.Layers;

/// <summary>The value of one setting from one source, such as a file or the environment.</summary>
/// <param name="Path">The path in HOCON, for example <c>raft.election-timeout</c>.</param>
/// <param name="WrittenAs">The name that the user wrote: the path, a variable, or a key of keva.toml.</param>
/// <param name="Text">The value, if it is a text, number or boolean.</param>
/// <param name="NotSimple">If the value is not a text, number or boolean, its kind, for example "an array".</param>
/// <param name="Origin">Where the value came from.</param>
internal sealed record SettingValue(string Path, string WrittenAs, string Text, string? NotSimple, ConfigurationOrigin Origin)
{
    /// <summary>
    /// Whether the value is empty because of an empty environment variable. Such a value is ignored, unless the setting allows an empty
    /// value.
    /// </summary>
    public bool IsEmptyVariable { get; init; }

    /// <summary>If the value is an array of texts, these texts; otherwise null.</summary>
    public IReadOnlyList<string>? Items { get; init; }
}
