using System.Diagnostics.Metrics;
using Keva.Node.Base.Security;
using Keva.Node.Platform.Telemetry.Warnings;

namespace Keva.Node.Platform.Telemetry.Instruments;

/// <summary>Metrics about the validity of the node's certificate, and about requests without a token.</summary>
internal static class SecurityInstruments
{
    public static void Add(Meter meter, Func<SecuritySigns?> signs, Func<AnonymousSigns?> anonymous)
    {
        meter.CreateObservableGauge(
            "keva_certificate_end_time_seconds",
            () => EndOf(signs()),
            "s",
            "When this node's certificate expires, in seconds since 1970. Missing without TLS.");
        meter.CreateObservableCounter(
            "keva_http_anonymous_requests_total",
            () => anonymous()?.Requests ?? 0,
            description: "Requests without a token, while the cluster has tokens and still allows such requests.");
    }

    private static IEnumerable<Measurement<long>> EndOf(SecuritySigns? signs) =>
        signs?.Certificate is var (_, ends) ? [new Measurement<long>((long)(ends - DateTime.UnixEpoch).TotalSeconds)] : [];
}
