using Keva.Node.Base.Text;

namespace Keva.Node.Configuration;

/// <summary>The kinds of sources that a setting can come from. Later kinds override earlier ones.</summary>
internal enum OriginKind
{
    /// <summary>The built-in <c>hocon/reference.conf</c>.</summary>
    Reference,

    /// <summary>A file or profile given with <c>--hocon</c>.</summary>
    Hocon,

    /// <summary>keva.toml.</summary>
    Toml,

    /// <summary>An environment variable.</summary>
    Environment,

    /// <summary>An option of the command line.</summary>
    CommandLine,
}

/// <summary>Where a value came from.</summary>
/// <param name="Kind">The kind of source.</param>
/// <param name="Description"><c>file:line</c>, the name of the variable, or the option. Error messages begin with this text.</param>
internal sealed record ConfigurationOrigin(OriginKind Kind, string Description)
{
    public override string ToString() => Description;
}

/// <summary>A mistake in the configuration that prevents the node from starting.</summary>
/// <param name="origin">Where the mistake is.</param>
/// <param name="message">What is wrong and what to do. Line breaks are replaced, so that the message is one line.</param>
internal sealed class ConfigurationProblem(ConfigurationOrigin origin, string message)
{
    public ConfigurationOrigin Origin { get; } = origin;

    public string Message { get; } = OneLine.Format(message);

    /// <summary>The line that the user sees.</summary>
    public override string ToString() => $"{Origin}: {Message}";
}
