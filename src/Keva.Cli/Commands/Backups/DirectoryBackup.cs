using System.IO.Pipelines;
using Keva.Node.Recovery.Offline;

namespace Keva.Cli.Commands.Backups;

/// <summary>Takes a backup from the working directory of a stopped node.</summary>
internal static class DirectoryBackup
{
    /// <summary>Writes the backup and checks it at the same time. A backup from a running node is checked in the same way.</summary>
    /// <exception cref="IOException">The target cannot be written.</exception>
    public static async Task<BackupSummary> WriteAsync(StoppedNode node, Stream target, CancellationToken cancellation)
    {
        var pipe = new Pipe();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var reading = ReadAsync(node, pipe.Writer, stop.Token);
        try
        {
            await using var content = pipe.Reader.AsStream();
            return await BackupCommand.CopyAsync(content, target, cancellation);
        }
        finally
        {
            await stop.CancelAsync();
            await reading;
        }
    }

    /// <summary>Writes the backup into the pipe. Never throws: an exception is passed to the reader of the pipe instead.</summary>
    private static async Task ReadAsync(StoppedNode node, PipeWriter writer, CancellationToken cancellation)
    {
        Exception? problem = null;
        try
        {
            await node.BackUpAsync(writer.AsStream(leaveOpen: true), TimeProvider.System.GetUtcNow(), cancellation);
        }
        catch (Exception exception)
        {
            problem = exception;
        }

        await writer.CompleteAsync(problem);
    }
}
