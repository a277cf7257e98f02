using System.Text.Json;
using Keva.Api;
using Keva.Node.Contracts.Messages;

namespace Keva.Node.Backups.Copies;

/// <summary>Answers the members that relay this node's backup files to their clients.</summary>
/// <param name="findFiles">Returns null if the node has no backup directory.</param>
internal sealed class BackupFileResponder(Func<IBackupFiles?> findFiles)
{
    // Each request holds a chunk in memory, and may wait for a directory that hangs.
    private const int MaxRequests = 8;

    private int requests;

    public async Task<BackupFileAnswer> AnswerAsync(BackupFileRequest request)
    {
        try
        {
            var running = Interlocked.Increment(ref requests);
            if (running > MaxRequests)
            {
                return new BackupFileAnswer(BackupFileRefusals.TooMany);
            }

            if (findFiles() is not { } files)
            {
                return new BackupFileAnswer(BackupFileRefusals.NoDirectory);
            }

            return request is ReadBackupFile read ? await ReadAsync(files, read) : await ListAsync(files, (ListBackupFiles)request);
        }
        catch (IOException exception)
        {
            return new BackupFileAnswer(BackupFileRefusals.Unreadable(exception));
        }
        finally
        {
            Interlocked.Decrement(ref requests);
        }
    }

    private static async Task<BackupFileAnswer> ListAsync(IBackupFiles files, ListBackupFiles request)
    {
        var list = await files.ListAsync(request.From, CancellationToken.None);
        return new BackupFileAnswer(Error: null, JsonSerializer.SerializeToUtf8Bytes(list, ApiJson.Default.BackupFilesModel));
    }

    private static async Task<BackupFileAnswer> ReadAsync(IBackupFiles files, ReadBackupFile request)
    {
        var buffer = new byte[request.MaxBytes];
        var count = await files.ReadAsync(request.Name, request.Offset, buffer, CancellationToken.None);
        if (count is null)
        {
            return new BackupFileAnswer(BackupFileRefusals.NoFile);
        }

        return new BackupFileAnswer(Error: null, buffer.AsMemory(0, count.Value));
    }
}
