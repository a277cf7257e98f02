using Keva.Api;
using Keva.Client.Json;

namespace Keva.Client.Requests;

/// <summary>A complete answer.</summary>
/// <param name="Status">The HTTP status. It is either a success status or the error status that the caller expects.</param>
/// <param name="Revision">The revision of the key that was read; 0 if the answer is not about a key.</param>
/// <param name="Body">The body of the answer.</param>
internal readonly record struct NodeAnswer(int Status, long Revision, ReadOnlyMemory<byte> Body)
{
    private const int MinCommandVersion = 16;

    /// <summary>The time to live of the key that was read; null if the answer names none.</summary>
    public TimeSpan? TimeToLive { get; init; }

    /// <summary>The cluster's command version; 0 if the answer does not name it.</summary>
    public long CommandVersion { get; init; }

    /// <summary>
    /// Call this for the answer to a transaction that only reads. Below the minimum, the answer may lack the keys' lifetimes, and the write
    /// of an update would raise the command version for good.
    /// </summary>
    /// <exception cref="KevaException"><c>upgrade_needed</c>.</exception>
    public void RequireCommandVersion()
    {
        // A proxy may drop the header.
        if (CommandVersion is > 0 and < MinCommandVersion)
        {
            const string Problem = "The cluster's command version is too low for this client; nothing was done. Run: keva cluster upgrade";
            throw new KevaException("upgrade_needed", Problem) { Status = 501 };
        }
    }

    /// <summary>Reads the answer to <see cref="NodeRequest.Cluster"/>; null for a refusal.</summary>
    public ClusterModel? AsCluster() => Status == 200 ? KevaJson.Read(Body.Span, ApiJson.Default.ClusterModel) : null;
}
