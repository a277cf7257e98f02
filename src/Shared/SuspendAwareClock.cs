using System.Runtime.InteropServices;

namespace Keva;

/// <summary>
/// A clock whose timestamps also count the time during which the machine was suspended. A client needs that time to find out whether its
/// session has expired, because the cluster's clocks kept running during the suspension. On Linux and macOS, the timestamps of
/// <see cref="TimeProvider.System"/> leave that time out. This clock uses the ordinary system timers, so its timers still fire late after a
/// suspension.
/// </summary>
internal sealed class SuspendAwareClock : TimeProvider
{
    private const int LinuxBootTime = 7;
    private const int MacMonotonic = 6;
    private const long NanosecondsPerSecond = 1_000_000_000;

    // In a 32-bit process, clock_gettime fills a different structure, so such a process uses the system's clock. On Windows, the system's
    // clock is used, too, because it already counts the suspended time.
    private static readonly TimeProvider Instance = Environment.Is64BitProcess switch
    {
        true when OperatingSystem.IsLinux() => new SuspendAwareClock(LinuxBootTime),
        true when OperatingSystem.IsMacOS() => new SuspendAwareClock(MacMonotonic),
        _ => System,
    };

    private readonly int id;

    private SuspendAwareClock(int id) => this.id = id;

    public override long TimestampFrequency => NanosecondsPerSecond;

    /// <summary>
    /// If <paramref name="clock"/> is the system clock, returns the suspend-aware clock instead. Any other clock, such as a fake clock in a
    /// test, is returned unchanged.
    /// </summary>
    public static TimeProvider InPlaceOf(TimeProvider clock) => ReferenceEquals(clock, System) ? Instance : clock;

    public override long GetTimestamp()
    {
        Span<long> time = stackalloc long[2];
        return GetTime(id, ref MemoryMarshal.GetReference(time)) == 0
            ? (time[0] * NanosecondsPerSecond) + time[1]
            : throw new InvalidOperationException(Marshal.GetLastPInvokeErrorMessage());
    }

    [DllImport("libc", EntryPoint = "clock_gettime", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int GetTime(int clock, ref long time);
}
