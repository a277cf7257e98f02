namespace Keva.Api;

/// <summary>The answer to <c>GET /v1/backup/files</c>: the files that a node has written into its backup directory.</summary>
/// <param name="SavesChanges">The setting <c>backup.changes</c>.</param>
/// <param name="Backup">The newest complete backup; null if the node knows none.</param>
/// <param name="Changes">How far the change files reach; null if the node has saved none since its start.</param>
internal sealed record BackupFilesModel(
    string Node,
    string ClusterId,
    long IntervalSeconds,
    bool SavesChanges,
    SavedBackupModel? Backup,
    SavedChangesModel? Changes,
    IReadOnlyList<BackupFileModel> Files);

internal sealed record BackupFileModel(string Name, long Bytes);

/// <param name="AgeMs">The backup has every write that was answered this long ago.</param>
internal sealed record SavedBackupModel(string File, long AgeMs);

/// <summary>Up to this file, the chain has every write that was answered <paramref name="AgeMs"/> ago.</summary>
internal sealed record SavedChangesModel(string Chain, long File, long Revision, long AgeMs);

/// <summary>The body of <c>PUT /v1/backup/reports/{name}</c>.</summary>
/// <param name="AgeMs">The copy has every write that was answered this long ago; null if the follower does not know such a time.</param>
/// <param name="MaxAgeSeconds">Beyond this age, the nodes warn.</param>
internal sealed record FollowerReportModel(string ClusterId, long? AgeMs, long MaxAgeSeconds, string? Problem);

/// <summary>A program that copies the backups elsewhere.</summary>
/// <param name="AgeSeconds">The age of its copy, by its last report; null if it has no copy yet.</param>
/// <param name="Problem">Why the copy is too old, or fails; null if all is well.</param>
internal sealed record FollowerModel(string Name, long? AgeSeconds, string? Problem);
