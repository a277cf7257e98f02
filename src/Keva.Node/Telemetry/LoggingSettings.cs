using Keva.Node.Configuration.Layers;

namespace Keva.Node.Telemetry;

/// <summary>The format of log lines.</summary>
internal enum LogFormat
{
    /// <summary>Lines for people.</summary>
    Text,

    /// <summary>One JSON object in each line, for programs.</summary>
    Json,
}

/// <summary>The settings under <c>logging</c>. They do not apply to an embedded node, because its host does the logging.</summary>
internal sealed record LoggingSettings
{
    /// <summary>The format of log lines.</summary>
    public required LogFormat Format { get; init; }

    internal static LoggingSettings Bind(SettingsSection section) => new()
    {
        Format = section.Choice("format", ("text", LogFormat.Text), ("json", LogFormat.Json)),
    };
}
