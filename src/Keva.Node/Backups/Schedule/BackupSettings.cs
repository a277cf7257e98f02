using System.Collections.Immutable;
using Keva.Journal.Directories;
using Keva.Node.Configuration.Layers;

namespace Keva.Node.Backups.Schedule;

/// <summary>The settings under <c>backup</c>.</summary>
/// <param name="Directory">Empty if the node writes no backups by itself.</param>
/// <param name="Keep">How many backups the node keeps.</param>
internal sealed record BackupSettings(string Directory, TimeSpan Interval, int Keep)
{
    /// <summary>The value of <c>backup.directory</c> that turns backups off.</summary>
    public const string None = "none";

    /// <summary>The folder in the working directory that has the backups, unless the user names a directory.</summary>
    public const string OwnFolder = WorkingDirectory.BackupFolder;

    /// <summary>Whether <see cref="Directory"/> is the <see cref="OwnFolder"/>. The node creates it, and gives it a budget.</summary>
    internal bool IsOwnFolder { get; init; }

    public bool Changes { get; init; }

    public long ChangesMaxBytes { get; init; }

    /// <summary>The prefixes that change files leave out.</summary>
    public ImmutableArray<string> ChangesWithout { get; init; } = [];

    /// <summary>A further directory that a recovery reads; empty for none.</summary>
    public string CopyDirectory { get; init; } = "";

    /// <param name="evictable">The setting <c>store.evict-prefixes</c>.</param>
    /// <param name="workingDirectory">Gets the backups if the user names no directory. Null for a node that then saves none.</param>
    public static BackupSettings Bind(SettingsSection section, ImmutableArray<string> evictable, string? workingDirectory)
    {
        var named = section.Text("directory");
        var isOwnFolder = named.Length == 0 && workingDirectory is not null;
        var directory = named == None ? "" : named;
        if (isOwnFolder)
        {
            directory = Path.Combine(workingDirectory!, OwnFolder);
        }

        // Without a directory, only a user's own backup.changes = on is a mistake.
        var wantsChanges = directory.Length > 0 || (named != None && section.IsGiven("changes"));
        return new(directory, section.Duration("interval", "1s", "720h"), (int)section.Count("keep", 1, 10_000))
        {
            IsOwnFolder = isOwnFolder,
            CopyDirectory = section.Text("copy-directory"),
            Changes = section.Switch("changes") && wantsChanges,
            ChangesMaxBytes = section.ByteSize("changes-max-bytes", "1MiB", "65536GiB"),
            ChangesWithout = section.Prefixes("changes-without") switch
            {
                [] => evictable,
                ["none"] => [],
                var given => given,
            },
        };
    }
}
