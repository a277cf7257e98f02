using System.Collections.Immutable;
using Keva.Node.Configuration.Layers;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>The settings under <c>warnings</c>: the thresholds at which the node gives warnings.</summary>
internal sealed record WarningSettings
{
    /// <summary>A transaction of the journal that takes at least this long counts as slow. 1 ms to 1 min.</summary>
    public required TimeSpan SlowSync { get; init; }

    /// <summary>The free space on the disk below which the node warns. 0 to 1 TiB.</summary>
    public required long LowDiskBytes { get; init; }

    /// <summary>The number of messages in an actor's mailbox at which the node begins to warn. 1 to 100,000,000.</summary>
    public required int MailboxDepth { get; init; }

    /// <summary>The number of entries that a peer may lag behind the leader before the node warns. 1 to 100,000,000.</summary>
    public required long PeerLagEntries { get; init; }

    /// <summary>The setting <c>membership.leader-zones</c>.</summary>
    internal ImmutableArray<string> LeaderZones { get; init; } = [];

    internal static WarningSettings Bind(SettingsSection section) => new()
    {
        SlowSync = section.Duration("slow-sync", "1ms", "1m"),
        LowDiskBytes = section.ByteSize("low-disk-bytes", "0B", "1024GiB"),
        MailboxDepth = (int)section.Count("mailbox-depth", 1, 100_000_000),
        PeerLagEntries = section.Count("peer-lag-entries", 1, 100_000_000),
    };
}
