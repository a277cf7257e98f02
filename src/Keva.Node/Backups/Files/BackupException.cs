namespace Keva.Node.Backups.Files;

/// <summary>The file is not a backup, or the backup is damaged. The message says why and what to do.</summary>
internal sealed class BackupException(string message) : IOException(message);
