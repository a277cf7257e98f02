using Keva.Journal.Storage;

namespace Keva.Node.Placement.Backups.Scheduled;

/// <summary>
/// The directory for scheduled backups. It may be a network mount that hangs, and a system call cannot be cancelled. So all calls run on
/// one thread of their own, and the caller waits only for a limited time.
/// </summary>
internal sealed class BackupDirectory(string path, TimeProvider clock)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly WorkerThread thread = new("keva-backup");
    private volatile Task lastCall = Task.CompletedTask;
    private Task overdueCall = Task.CompletedTask;

    /// <summary>Completes when all calls so far have returned.</summary>
    public Task Idle => lastCall;

    public string PathOf(BackupName name) => Path.Combine(path, name.ToString());

    /// <summary>Never creates the directory: it may be missing because its disk is not mounted.</summary>
    public async Task<IReadOnlyList<BackupName>> ListAsync(string owner, CancellationToken cancellation)
    {
        var names = new List<BackupName>();
        await CallAsync(
            () => names.AddRange(
                Directory.EnumerateFiles(path).Select(file => BackupName.Parse(Path.GetFileName(file), owner)).OfType<BackupName>()),
            cancellation);
        return names;
    }

    public async Task DeleteAsync(IEnumerable<BackupName> names, CancellationToken cancellation)
    {
        foreach (var name in names)
        {
            await CallAsync(() => File.Delete(PathOf(name)), cancellation);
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
        try
        {
            if (await running.WaitAsync(Timeout, clock, cancellation) is { } failure)
            {
                throw new IOException(failure is DirectoryNotFoundException ? "the directory does not exist" : failure.Message, failure);
            }
        }
        catch (TimeoutException)
        {
            overdueCall = running;
            throw NoAnswer();
        }
    }

    /// <summary>Runs the call after all earlier calls, however long they take. Returns the call's exception, if any.</summary>
    public Task<Exception?> EnqueueAsync(Action call)
    {
        var outcome = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        lastCall = outcome.Task;
        thread.TryPost(() =>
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
        return outcome.Task;
    }

    private static IOException NoAnswer() => new("the directory does not answer");
}
