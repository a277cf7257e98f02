namespace Keva.Node.Contracts;

/// <summary>
/// The time on the leader's clock, as this node last heard it. The leader stamps log commands with its time, and that time decides when
/// keys expire. The leader's time advances at a steady rate. So a node can compute it for any later moment, even if the node's own wall
/// clock is wrong.
/// </summary>
/// <param name="Told">The leader's time when this node heard it, in milliseconds since 1970.</param>
/// <param name="At">When this node heard it, in monotonic time.</param>
internal readonly record struct LogTime(long Told, TimeSpan At)
{
    /// <summary>A clock that differs this much from the leader's time is wrong. A time service keeps clocks much closer together.</summary>
    internal static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(5);

    public DateTimeOffset TimeAt(TimeSpan now) => DateTimeOffset.FromUnixTimeMilliseconds(Told) + (now - At);
}
