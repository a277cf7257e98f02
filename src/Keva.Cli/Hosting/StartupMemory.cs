using System.Runtime.InteropServices;

namespace Keva.Cli.Hosting;

/// <summary>
/// Part of a node's memory is needed only during startup. This class returns that memory to the operating system. An idle node would
/// otherwise permanently hold about a tenth more memory.
/// </summary>
internal static class StartupMemory
{
    // If the heap is larger than this, the node has loaded data, and a full garbage collection would delay requests by more than a few
    // milliseconds. The collection is skipped then.
    private const long MaxHeapBytes = 32 << 20;

    // By this time, a node has joined its cluster, and the JIT compiler has compiled the code that the node uses all the time.
    private static readonly TimeSpan StartTime = TimeSpan.FromSeconds(30);

    /// <summary>Call this once, when the node has started.</summary>
    public static async Task ReleaseAsync(TimeProvider clock, CancellationToken stopping)
    {
        try
        {
            await Task.Delay(StartTime, clock, stopping);
        }
        catch (OperationCanceledException)
        {
            return;
        }

        Release(compacts: GC.GetTotalMemory(forceFullCollection: false) < MaxHeapBytes);
    }

    /// <summary>Returns free memory to the operating system.</summary>
    /// <param name="compacts">Whether to include the managed heap. That stops the process for a time that grows with the heap.</param>
    public static void Release(bool compacts)
    {
        if (compacts)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        }

        if (OperatingSystem.IsLinux())
        {
            try
            {
                // The C library keeps memory that the JIT compiler and SQLite have freed. Make it return that memory to the system.
                _ = TrimNativeHeap(0);
            }
            catch (Exception exception) when (exception is DllNotFoundException or EntryPointNotFoundException)
            {
                // The system's C library is not glibc. Other C libraries hold on to less freed memory.
            }
        }
    }

    [DllImport("libc.so.6", EntryPoint = "malloc_trim")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int TrimNativeHeap(nuint kept);
}
