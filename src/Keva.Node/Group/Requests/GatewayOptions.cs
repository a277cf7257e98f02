using Keva.Node.Gateway;
using Keva.Store.Spaces;

namespace Keva.Node.Group.Requests;

/// <summary>The gateway's timeouts, and its limit on the total size of waiting writes.</summary>
/// <param name="RequestTimeout">The gateway answers every request within this time.</param>
/// <param name="LeaderWait">How long a request waits for a leader. After that, the gateway refuses it.</param>
/// <param name="MaxQueuedBytes">How many bytes of writes may wait at a time. Beyond this, the gateway refuses writes as busy.</param>
/// <param name="Session">A random number that identifies this gateway in its Raft proposals. Each gateway has its own number.</param>
internal sealed record GatewayOptions(TimeSpan RequestTimeout, TimeSpan LeaderWait, long MaxQueuedBytes, ulong Session)
{
    /// <summary>Returns the answer to all requests while the node is in quarantine; otherwise null.</summary>
    public required Func<KevaFailure?> QuarantineFailure { get; init; }

    /// <summary>Returns the spaces (key prefixes) whose keys are in other Raft groups. This gateway cannot read those keys.</summary>
    public required Func<SpaceTable> Spaces { get; init; }

    /// <summary>
    /// Whether the gateway serves the Raft group of a space rather than the main group. If the gateway's own space appears in
    /// <see cref="Spaces"/>, the space has been deleted, and its key prefix now belongs to another Raft group.
    /// </summary>
    public bool IsOfSpace { get; init; }

    /// <summary>Whether the group gets its keys from other groups, so that it has none before it has a layout.</summary>
    internal bool NeedsLayout { get; init; }

    /// <summary>How long a write waits for room in the log, unless its client has less time.</summary>
    internal TimeSpan MaxWait => RequestTimeout * 0.4;

    /// <summary>A small write may exceed <see cref="MaxQueuedBytes"/> by a sixteenth, so that large ones do not crowd it out.</summary>
    internal long MaxQueuedBytesFor(long writeBytes) =>
        MaxQueuedBytes + (writeBytes <= Shedding.MaxSmallWriteBytes ? MaxQueuedBytes / 16 : 0);
}
