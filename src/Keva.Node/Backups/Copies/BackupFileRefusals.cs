using Keva.Node.Gateway;

namespace Keva.Node.Backups.Copies;

/// <summary>Why a node does not give its backup files.</summary>
internal static class BackupFileRefusals
{
    public static readonly KevaFailure NoDirectory = new(KevaError.PreconditionFailed, "This node has no backup.directory.");
    public static readonly KevaFailure NoFile = new(KevaError.NotFound, "This node has written no such file for this cluster.");
    public static readonly KevaFailure TooMany = new(KevaError.Busy, "This node is already sending files to several followers.");

    public static KevaFailure Unreadable(IOException cause) =>
        new(KevaError.NotReady, $"The backups cannot be read: {cause.Message.TrimEnd('.')}.");
}
