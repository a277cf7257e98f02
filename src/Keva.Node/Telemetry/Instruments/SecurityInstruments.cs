using System.Diagnostics.Metrics;
using Keva.Node.Security;
using Keva.Node.Telemetry.Warnings;

namespace Keva.Node.Telemetry.Instruments;

/// <summary>Metrics about the validity of the node's certificate, and about requests without a token.</summary>
internal static class SecurityInstruments
{
    public static void Add(Meter meter, Func<SecurityMeasurements?> measurements, Func<AnonymousMeasurements?> anonymous)
    {
        meter.CreateObservableGauge(
            "keva_certificate_end_time_seconds",
            () => ExpiryOf(measurements()),
            "s",
            "When this node's certificate expires, in seconds since 1970. Missing without TLS.");
        meter.CreateObservableCounter(
            "keva_http_anonymous_requests_total",
            () => anonymous()?.Requests ?? 0,
            description: "Requests without a token, while the cluster has tokens and still allows such requests.");
    }

    private static IEnumerable<Measurement<long>> ExpiryOf(SecurityMeasurements? measurements) =>
        measurements?.Certificate is var (_, notAfter) ? [new Measurement<long>((long)(notAfter - DateTime.UnixEpoch).TotalSeconds)] : [];
}
