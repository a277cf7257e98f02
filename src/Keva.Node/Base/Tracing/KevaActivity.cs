using System.Diagnostics;

namespace Keva.Node.Base.Tracing;

/// <summary>
/// Creates the spans of a node. While there is no listener, no span is created, and the only cost is to check for listeners.
/// </summary>
internal static class KevaActivity
{
    /// <summary>The name that exporters use to subscribe to these spans.</summary>
    public const string SourceName = "Keva";

    private static readonly ActivitySource Source = new(SourceName, NodeVersion.Text);

    /// <summary>Whether any listener has subscribed to the spans.</summary>
    internal static bool HasListeners => Source.HasListeners();

    /// <summary>Starts a span and makes it the current one. Returns null if no listener samples this span.</summary>
    internal static Activity? Start(string name, ActivityKind kind, ActivityContext parent = default) =>
        Source.StartActivity(name, kind, parent);

    /// <summary>
    /// Starts a span that ends on another thread. It does not become the current span, so other work on this thread is not part of it.
    /// </summary>
    internal static Activity? StartDetached(string name, ActivityKind kind, ActivityContext parent)
    {
        var current = Activity.Current;
        var activity = Source.StartActivity(name, kind, parent);
        Activity.Current = current;
        return activity;
    }

    internal static void Fail(this Activity activity, string reason)
    {
        activity.SetStatus(ActivityStatusCode.Error, reason);
        activity.Dispose();
    }
}
