namespace Keva;

/// <summary>
/// Lets synchronous methods wait for asynchronous work. That work uses a client that does everything on the calling thread.
/// </summary>
internal static class Blocking
{
    public static T Wait<T>(Func<Task<T>> work) => Start(work).GetAwaiter().GetResult();

    public static void Wait(Func<Task> work) => Start(work).GetAwaiter().GetResult();

    /// <summary>
    /// If the caller has a synchronization context, the work runs on the thread pool. The reason is that such a context may have only one
    /// thread, which the caller blocks. If the work ran in that context and awaited application code that must continue on the blocked
    /// thread, the work would deadlock.
    /// </summary>
    public static T Start<T>(Func<T> work)
        where T : Task =>
        SynchronizationContext.Current is null ? work() : OnPool(work);

    private static T OnPool<T>(Func<T> work)
        where T : Task
    {
        var begun = Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, TaskScheduler.Default);
        return begun.GetAwaiter().GetResult();
    }
}
