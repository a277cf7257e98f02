namespace Keva.Node.Placement.Counters;

/// <summary>
/// Lets a counter jump past all numbers that a lost cluster may have given out after the last known one. The counter follows a clock that
/// runs faster than any cluster counts. So two jumps from the same number land apart, and the later jump lands higher.
/// </summary>
internal static class CounterBump
{
    /// <param name="last">The last known number.</param>
    /// <param name="step">The smallest jump. It protects against a wrong clock.</param>
    /// <param name="now">The clock's reading.</param>
    /// <param name="then">The clock's reading when <paramref name="last"/> was known.</param>
    public static long After(long last, long step, long now, long then)
    {
        // After an earlier jump, the counter may be near the clock, or ahead of it. If so, add whole steps to the clock's reading.
        var min = checked(last + step);
        var lead = Math.Max(0, (min - then + step - 1) / step) * step;
        return Math.Max(min, checked(now + lead));
    }
}
