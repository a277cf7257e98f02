using Keva.Node.Configuration.Layers;

namespace Keva.Node.Dispatch;

/// <summary><c>actors</c>: the actor runtime.</summary>
internal sealed record ActorSettings
{
    /// <summary>How many messages an actor handles before it gives the thread to another actor. 1 to 10,000.</summary>
    public required int Throughput { get; init; }

    /// <summary>If a graceful stop takes longer than this, the node stops at once. 100 ms to 10 min.</summary>
    public required TimeSpan ShutdownTimeout { get; init; }

    internal static ActorSettings Bind(SettingsSection section) => new()
    {
        Throughput = (int)section.Count("throughput", 1, 10_000),
        ShutdownTimeout = section.Duration("shutdown-timeout", "100ms", "10m"),
    };
}
