using System.Collections.Immutable;
using Keva.Node.Configuration.Layers;

namespace Keva.Node.Recovery.Scheduled;

/// <summary>The settings under <c>backup</c>.</summary>
/// <param name="Directory">Empty if the node writes no backups by itself.</param>
/// <param name="Keep">How many backups the node keeps.</param>
internal sealed record BackupSettings(string Directory, TimeSpan Interval, int Keep)
{
    public bool Changes { get; init; }

    public long ChangesMaxBytes { get; init; }

    /// <summary>The prefixes that change files leave out.</summary>
    public ImmutableArray<string> ChangesWithout { get; init; } = [];

    /// <summary>A further directory that a recovery reads; empty for none.</summary>
    public string CopyDirectory { get; init; } = "";

    /// <param name="evictable">The setting <c>store.evict-prefixes</c>.</param>
    public static BackupSettings Bind(SettingsSection section, ImmutableArray<string> evictable) =>
        new(section.Text("directory"), section.Duration("interval", "1s", "720h"), (int)section.Count("keep", 1, 10_000))
        {
            CopyDirectory = section.Text("copy-directory"),
            Changes = section.Switch("changes"),
            ChangesMaxBytes = section.ByteSize("changes-max-bytes", "1MiB", "65536GiB"),
            ChangesWithout = section.Prefixes("changes-without") switch
            {
                [] => evictable,
                ["none"] => [],
                var given => given,
            },
        };
}
