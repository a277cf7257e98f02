using Keva.Node.Configuration;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Embedding;
using Keva.Node.Hosting.Settings;
using Keva.Node.Telemetry.Otlp;

// The class is in Microsoft's namespace, so that code that configures a host's logging needs no extra "using" directive.
namespace Microsoft.Extensions.Logging;

/// <summary>Sends the log lines of a host to the same place as the metrics and traces of its node.</summary>
public static class KevaLoggingExtensions
{
    /// <summary>Sends log lines to <c>telemetry.otlp-endpoint</c>. Does nothing if that setting is empty.</summary>
    /// <param name="options">The options that the node gets in <c>AddKeva</c>.</param>
    /// <exception cref="KevaConfigurationException">The options are invalid.</exception>
    public static ILoggingBuilder AddKevaOtlp(this ILoggingBuilder builder, StartOptions options) =>
        builder.AddKevaOtlp(EmbeddedSettings.Load(options));

    internal static ILoggingBuilder AddKevaOtlp(this ILoggingBuilder builder, NodeSettings settings)
    {
        OtlpExport.AddLogs(builder, TelemetrySetupFactory.Create(settings));
        return builder;
    }
}
