using Keva.Node.Configuration.Layers;

namespace Keva.Node.Placement.Backups.Scheduled;

/// <summary>The settings under <c>backup</c>.</summary>
/// <param name="Directory">Empty if the node writes no backups by itself.</param>
/// <param name="Keep">How many backups the node keeps.</param>
internal sealed record BackupSettings(string Directory, TimeSpan Interval, int Keep)
{
    public static BackupSettings Bind(SettingsSection section) =>
        new(section.Text("directory"), section.Duration("interval", "1s", "720h"), (int)section.Count("keep", 1, 10_000));
}
