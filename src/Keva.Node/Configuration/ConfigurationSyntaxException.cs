using Keva.Node.Base.Text;

namespace Keva.Node.Configuration;

/// <summary>
/// A configuration file that cannot be read. The message is one line: <c>file:line: what is wrong and what to do</c>.
/// </summary>
internal sealed class ConfigurationSyntaxException : FormatException
{
    public ConfigurationSyntaxException(SourcePosition position, string problem, Exception? inner = null)
        : base($"{position}: {OneLine.Format(problem)}", inner)
    {
        Position = position;
        Problem = OneLine.Format(problem);
    }

    public SourcePosition Position { get; }

    /// <summary>The message without <c>file:line</c>.</summary>
    public string Problem { get; }
}
