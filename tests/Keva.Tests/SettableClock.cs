namespace Keva.Tests;

/// <summary>A machine's clock that a test can set. Its monotonic time can stand still, as in a suspended process.</summary>
internal sealed class SettableClock : TimeProvider
{
    private DateTimeOffset now = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Monotonic time.</summary>
    public TimeSpan Elapsed { get; private set; } = TimeSpan.FromHours(1);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => now;

    public override long GetTimestamp() => Elapsed.Ticks;

    public void Advance(TimeSpan time)
    {
        now += time;
        Elapsed += time;
    }

    /// <summary>Shifts the time of day, but not the monotonic time.</summary>
    public void Set(TimeSpan by) => now += by;
}
