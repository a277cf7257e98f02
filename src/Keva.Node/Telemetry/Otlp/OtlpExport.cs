using System.Runtime.CompilerServices;
using Keva.Node.Base;
using Keva.Node.Base.Tracing;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Keva.Node.Telemetry.Otlp;

/// <summary>Sends metrics and traces to the address in <c>telemetry.otlp-endpoint</c>, with OpenTelemetry's protocol over HTTP.</summary>
internal sealed class OtlpExport : IAsyncDisposable
{
    // When a node stops, it sends its last metrics and traces, but does not wait long for the receiver.
    private const int TimeoutMilliseconds = 2_000;

    // The OpenTelemetry SDK reads this environment variable only if the program sets no sampler. So Keva sets a sampler only if the
    // variable is empty.
    private const string SamplerVariable = "OTEL_TRACES_SAMPLER";
    private const string HeadersVariable = "OTEL_EXPORTER_OTLP_HEADERS";

    private readonly OtlpProblemLog problems;
    private readonly MeterProvider metrics;
    private readonly TracerProvider traces;

    private OtlpExport(TelemetrySetup setup, Uri endpoint, ILogger logger)
    {
        problems = new OtlpProblemLog(logger, endpoint, TimeProvider.System);
        metrics = Sdk.CreateMeterProviderBuilder()
            .ConfigureResource(resource => Describe(resource, setup))
            .AddMeter(NodeTelemetry.MeterName, NodeTelemetry.RuntimeMeterName)
            .AddOtlpExporter(exporter => SendTo(exporter, endpoint, "v1/metrics"))
            .Build();
        var tracing = Sdk.CreateTracerProviderBuilder()
            .ConfigureResource(resource => Describe(resource, setup))
            .AddSource(KevaActivity.SourceName)
            .AddOtlpExporter(exporter => SendTo(exporter, endpoint, "v1/traces"));
        if (string.IsNullOrEmpty(Environment.GetEnvironmentVariable(SamplerVariable)))
        {
            tracing.SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler(setup.Export.TraceFraction)));
        }

        traces = tracing.Build();
    }

    public long Errors => problems.Count;

    /// <summary>Starts to send telemetry, if the settings contain an address.</summary>
    public static OtlpExport? Start(TelemetrySetup setup, ILogger logger) =>
        setup.Export.OtlpEndpoint is { } endpoint ? new OtlpExport(setup, endpoint, logger) : null;

    /// <summary>Sends log lines to the OTLP endpoint as well.</summary>
    public static void AddLogs(ILoggingBuilder builder, TelemetrySetup setup)
    {
        if (setup.Export.OtlpEndpoint is { } endpoint)
        {
            AddLogs(builder, setup, endpoint);
        }
    }

    public async ValueTask DisposeAsync()
    {
        // Each shutdown blocks its thread until the data is sent, and sending needs the thread pool. On a machine with two cores, two
        // blocked pool threads would stall the pool.
        await Task.WhenAll(
            OnOwnThreadAsync(() => metrics.Shutdown(TimeoutMilliseconds)),
            OnOwnThreadAsync(() => traces.Shutdown(TimeoutMilliseconds)));
        metrics.Dispose();
        traces.Dispose();
        problems.Dispose();
    }

    private static Task OnOwnThreadAsync(Action blocking) =>
        Task.Factory.StartNew(blocking, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    // This is a separate method, so that a node that sends no telemetry does not load the SDK.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void AddLogs(ILoggingBuilder builder, TelemetrySetup setup, Uri endpoint) => builder.AddOpenTelemetry(logs =>
    {
        var resource = ResourceBuilder.CreateDefault();
        Describe(resource, setup);
        logs.SetResourceBuilder(resource);
        logs.IncludeFormattedMessage = true;
        logs.AddOtlpExporter(exporter => SendTo(exporter, endpoint, "v1/logs"));
    });

    private static void Describe(ResourceBuilder resource, TelemetrySetup setup) => resource
        .AddService(
            "keva",
            serviceNamespace: setup.Cluster,
            serviceVersion: NodeVersion.Text,
            autoGenerateServiceInstanceId: false,
            serviceInstanceId: setup.Node)

        // Read the environment variables again after adding the node's own resource attributes, so that the operator's values take
        // precedence.
        .AddEnvironmentVariableDetector();

    private static void SendTo(OtlpExporterOptions exporter, Uri endpoint, string path)
    {
        exporter.Protocol = OtlpExportProtocol.HttpProtobuf;

        // The SDK reads this variable itself for metrics and traces, but not for logs.
        exporter.Headers = Environment.GetEnvironmentVariable(HeadersVariable) ?? exporter.Headers;
        exporter.Endpoint = new Uri($"{endpoint.AbsoluteUri.TrimEnd('/')}/{path}");
    }
}
