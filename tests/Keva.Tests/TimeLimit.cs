namespace Keva.Tests;

/// <summary>
/// Limits that hold only on a quiet machine. They apply if <c>KEVA_TIME_LIMITS</c> is 1, as in <c>scripts/test --release</c>. Otherwise a
/// test checks only that the result is correct, and arrives before a generous deadline.
/// </summary>
internal static class TimeLimit
{
    private static readonly TimeSpan Generous = TimeSpan.FromMinutes(1);

    /// <summary>Whether the limits apply. A test may then also expect that no node pauses long enough to cause an election.</summary>
    public static bool AreEnforced { get; } = Environment.GetEnvironmentVariable("KEVA_TIME_LIMITS") == "1";

    /// <summary>The given limit on a quiet machine, otherwise the generous deadline.</summary>
    public static TimeSpan OfSeconds(double seconds) => AreEnforced ? TimeSpan.FromSeconds(seconds) : Generous;
}
