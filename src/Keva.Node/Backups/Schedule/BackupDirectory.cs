using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Transfer;

namespace Keva.Node.Backups.Schedule;

/// <summary>The files of one node and one cluster in a backup directory, each with its size.</summary>
internal sealed record OwnFiles(IReadOnlyDictionary<BackupName, long> Backups, IReadOnlyDictionary<ChangeFileName, long> Changes)
{
    /// <summary>Leaves out every name that the owner could not have written.</summary>
    public static OwnFiles Of(IEnumerable<(string Name, long Bytes)> files, string owner)
    {
        var (backups, changes) = (new Dictionary<BackupName, long>(), new Dictionary<ChangeFileName, long>());
        foreach (var (name, bytes) in files)
        {
            if (BackupName.Parse(name, owner) is { } backup)
            {
                backups[backup] = bytes;
            }
            else if (ChangeFileName.Parse(name) is { } file && file.Owner == owner)
            {
                changes[file] = bytes;
            }
        }

        return new OwnFiles(backups, changes);
    }
}

/// <summary>
/// The directory for scheduled backups. It may be a network mount that hangs, and a system call cannot be cancelled. So all calls run on
/// one thread of their own, and the caller waits only for a limited time.
/// </summary>
/// <param name="post">Runs a call on that thread, after all earlier calls.</param>
internal sealed class BackupDirectory(IBackupDisk disk, Action<Action> post, TimeProvider clock)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private volatile Task lastCall = Task.CompletedTask;
    private Task overdueCall = Task.CompletedTask;

    /// <summary>Use it only inside a call.</summary>
    public IBackupDisk Disk => disk;

    /// <summary>Completes when all calls so far have returned.</summary>
    public Task Idle => lastCall;

    public async Task<OwnFiles> ListAsync(string owner, CancellationToken cancellation)
    {
        IReadOnlyList<(string Name, long Bytes)> files = [];
        await CallAsync(() => files = disk.List(owner), cancellation);
        return OwnFiles.Of(files, owner);
    }

    /// <summary>Returns null if the file does not begin as a backup does.</summary>
    public async Task<BackupDescription?> ReadDescriptionAsync(BackupName name, CancellationToken cancellation)
    {
        Stream? file = null;
        try
        {
            await CallAsync(() => file = disk.OpenRead(name.ToString()), cancellation);
            await using var content = new DirectoryStream(this, file!);
            using var reader = new BackupReader(content, name.ToString());
            return await reader.BeginAsync(cancellation);
        }
        catch (BackupException)
        {
            return null;
        }
        finally
        {
            _ = EnqueueAsync(() => file?.Dispose());
        }
    }

    public async Task DeleteAsync<T>(IEnumerable<T> names, CancellationToken cancellation)
        where T : notnull
    {
        foreach (var name in names)
        {
            await CallAsync(() => disk.Delete(name.ToString()!), cancellation);
        }
    }

    /// <exception cref="IOException">The call has failed or hangs, or an earlier call still hangs.</exception>
    public async Task CallAsync(Action call, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (!overdueCall.IsCompleted)
        {
            throw NoAnswer();
        }

        var running = EnqueueAsync(call);

        // The directory's thread completes this task itself. The other task completes later, once its continuation gets a thread.
        var returned = lastCall;
        try
        {
            if (await running.WaitAsync(Timeout, clock, cancellation) is { } failure)
            {
                throw new IOException(failure is DirectoryNotFoundException ? "the directory does not exist" : failure.Message, failure);
            }
        }
        catch (TimeoutException)
        {
            overdueCall = returned;
            throw NoAnswer();
        }
    }

    /// <summary>Runs the call after all earlier calls, however long they take. Returns the call's exception, if any.</summary>
    public async Task<Exception?> EnqueueAsync(Action call)
    {
        var outcome = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        lastCall = outcome.Task;
        post(() =>
        {
            try
            {
                call();
                outcome.SetResult(null);
            }
            catch (Exception exception)
            {
                outcome.SetResult(exception);
            }
        });
        return await outcome.Task;
    }

    private static IOException NoAnswer() => new("the directory does not answer");
}
