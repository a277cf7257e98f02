using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Client.Queues;

/// <summary>What the parts of one worker share.</summary>
internal sealed record WorkerContext(IKevaClient Client, QueueKeys Keys, KevaWorkerOptions Options, ClientRuntime Runtime)
{
    /// <summary>The pause after a request has failed.</summary>
    public static readonly TimeSpan ErrorPause = TimeSpan.FromSeconds(1);

    public TimeProvider Clock => Runtime.Clock;

    public WorkerLog Log { get; } = new(Options.Logger ?? NullLogger.Instance);
}
