using System.Collections.Immutable;
using Keva.Node.Configuration.Layers;
using Keva.Node.Memory;

namespace Keva.Node.Group.State;

/// <summary><c>store</c>: the key-value state machine. The limits on keys and values must be equal on all nodes of a cluster.</summary>
internal sealed record StoreSettings
{
    /// <summary>The longest key, in bytes of UTF-8. 1 B to 64 KiB.</summary>
    public required int MaxKeyBytes { get; init; }

    /// <summary>The longest value, in bytes. 1 B to 32 MiB.</summary>
    public required int MaxValueBytes { get; init; }

    /// <summary>How many bytes of recent key changes the store keeps for watchers that reconnect. 0 B to 1 GiB.</summary>
    public required long HistoryBytes { get; init; }

    /// <summary>Whether the history also keeps the values that changes have replaced.</summary>
    public bool PreviousValues { get; init; }

    /// <summary>The limit on the data of a node, in bytes; null for a limit that follows the node's memory. 1 MiB to 65,536 GiB.</summary>
    public long? MaxBytes { get; init; }

    /// <summary>If the store is nearly full, the leader deletes keys with these prefixes. No prefix is empty.</summary>
    public ImmutableArray<string> EvictPrefixes { get; init; } = [];

    /// <summary>How long a part or a space stays after its last keys have left. 0 s to one hour.</summary>
    public TimeSpan EmptyGroupLifetime { get; init; }

    /// <summary>The limits on the data of prefixes.</summary>
    internal ImmutableArray<Quota> Quotas { get; init; } = [];

    internal static StoreSettings Bind(SettingsSection section) => new()
    {
        MaxKeyBytes = (int)section.ByteSize("max-key-bytes", "1B", "64KiB"),
        MaxValueBytes = (int)section.ByteSize("max-value-bytes", "1B", "32MiB"),
        HistoryBytes = section.ByteSize("history-bytes", "0B", "1GiB"),
        PreviousValues = section.Switch("previous-values"),
        EmptyGroupLifetime = section.Duration("empty-group-lifetime", "0s", "1h"),
        MaxBytes = section.ByteSizeOrAuto("max-bytes", "1MiB", "65536GiB"),
        EvictPrefixes = section.Prefixes("evict-prefixes"),
        Quotas = section.Items("quotas", Quota.FromItems),
    };
}
