using Keva.Node.Backups.Schedule;

namespace Keva.Tests.Node.Backups.Schedule;

public sealed class BackupDirectoryTests
{
    private readonly ManualTime time = new();
    private readonly Queue<Action> posted = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_directory_takes_calls_as_soon_as_its_hung_call_has_ended(bool hungCallFails) => WithOneThreadAsync(async () =>
    {
        var directory = new BackupDirectory(disk: null!, posted.Enqueue, time);
        var hung = directory.CallAsync(() => ObjectDisposedException.ThrowIf(hungCallFails, this), CancellationToken.None);
        time.Advance(BackupDirectory.Timeout);
        await Assert.ThrowsAsync<IOException>(() => hung);
        await Assert.ThrowsAsync<IOException>(() => directory.CallAsync(() => { }, CancellationToken.None));

        posted.Dequeue()();
        var next = directory.CallAsync(() => { }, CancellationToken.None);

        Assert.Single(posted)();
        await next;
    });

    /// <summary>No continuation runs before the test's next await, as on a busy machine.</summary>
    private static Task WithOneThreadAsync(Func<Task> test) => Task.Factory
        .StartNew(test, CancellationToken.None, TaskCreationOptions.None, new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler)
        .Unwrap()
        .WaitAsync(TimeSpan.FromMinutes(1));
}
