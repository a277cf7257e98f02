using System.Collections.Concurrent;
using System.Diagnostics;
using Keva.Client;

namespace Keva.Tests.Client;

/// <summary>A trace of an application. It begins at once, and records the client's spans that belong to it.</summary>
internal sealed class RecordedTrace : IDisposable
{
    private readonly Activity root = new("mine") { ActivityTraceFlags = ActivityTraceFlags.Recorded };
    private readonly ConcurrentQueue<Activity> spans = new();
    private readonly ActivityListener listener;

    public RecordedTrace()
    {
        listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == KevaClient.TelemetryName,
            Sample = (ref ActivityCreationOptions<ActivityContext> options) =>
                options.Parent.TraceId == root.TraceId ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = Record,
        };
        root.Start();
        ActivitySource.AddActivityListener(listener);
    }

    public ActivitySpanId RootId => root.SpanId;

    /// <summary>The spans that have ended.</summary>
    public IReadOnlyCollection<Activity> Spans => spans;

    /// <summary>Ends the application's own span.</summary>
    public void End() => root.Stop();

    public void Dispose()
    {
        listener.Dispose();
        root.Dispose();
    }

    // A listener also gets the spans that the listeners of parallel tests have sampled.
    private void Record(Activity span)
    {
        if (span.TraceId == root.TraceId)
        {
            spans.Enqueue(span);
        }
    }
}
