using Keva.Node.Telemetry.Warnings;

namespace Keva.Node.Telemetry;

/// <summary>What a node's telemetry needs to know.</summary>
/// <param name="Node">The node's name. Metrics, traces and logs contain it.</param>
/// <param name="Cluster">The name of the cluster. Metrics, traces and logs contain it.</param>
/// <param name="Export">The settings for sending metrics, traces and logs.</param>
/// <param name="Warnings">The thresholds for warnings.</param>
internal sealed record TelemetrySetup(string Node, string Cluster, TelemetrySettings Export, WarningSettings Warnings);
