using System.Threading.RateLimiting;
using Keva.Node.Http.Server;

namespace Keva.Etcd.Calls;

/// <summary>
/// Limits the memory of the messages that clients have not read yet. A call reserves memory for its answer before the store builds that
/// answer. Thread-safe.
/// </summary>
/// <param name="maxBytes">The limit for answers. Events may take half as much again.</param>
internal sealed class AnswerBudget(long maxBytes) : IDisposable
{
    /// <summary>Each call may have a message of this size without being counted.</summary>
    public const long FreeBytes = 8 * 1024;

    private const int BytesPerPermit = 1024;

    private readonly ConcurrencyLimiter events = new(new() { PermitLimit = PermitsOf(maxBytes / 2), QueueLimit = int.MaxValue });

    public long MaxBytes => maxBytes;

    public ByteQuota Answers { get; } = new(maxBytes);

    public bool AreEventsWaiting => events.GetStatistics()!.CurrentQueuedCount > 0;

    /// <summary>An event cannot be refused, so its stream waits for memory. An event above the limit waits until it is alone.</summary>
    public async ValueTask<IDisposable> WaitForEventsAsync(long bytes, CancellationToken cancellation) =>
        await events.AcquireAsync(PermitsOf(Math.Min(bytes, maxBytes / 2)), cancellation);

    public void Dispose() => events.Dispose();

    private static int PermitsOf(long bytes) => (int)(bytes / BytesPerPermit);
}
