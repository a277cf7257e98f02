using Keva.Node.Configuration.Layers;

namespace Keva.Node.Telemetry;

/// <summary>
/// The settings under <c>telemetry</c>: what the node sends to programs that monitor it. <c>GET /metrics</c> needs no settings.
/// </summary>
internal sealed record TelemetrySettings
{
    /// <summary>
    /// The address to which the node sends metrics, traces and logs, with OpenTelemetry's protocol over HTTP. Null to send nothing.
    /// </summary>
    public required Uri? OtlpEndpoint { get; init; }

    /// <summary>
    /// The fraction of requests that are traced, from 0 to 1. If the client has already decided whether to trace a request, the client's
    /// decision applies. Without <see cref="OtlpEndpoint"/>, nothing is traced unless the application that embeds the node listens to
    /// traces.
    /// </summary>
    public required double TraceFraction { get; init; }

    internal static TelemetrySettings Bind(SettingsSection section) => new()
    {
        OtlpEndpoint = section.HttpAddress("otlp-endpoint"),
        TraceFraction = section.Fraction("trace-fraction", 0, 1),
    };
}
