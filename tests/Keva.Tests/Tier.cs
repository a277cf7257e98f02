namespace Keva.Tests;

/// <summary>
/// The trait that tells <c>scripts/test</c> when to run a test. A test without the trait is <see cref="All"/> in
/// <c>Keva.Cluster.Tests</c>, and <see cref="Quick"/> in the other projects.
/// </summary>
internal static class Tier
{
    public const string Name = "Tier";

    /// <summary>Always runs. The test needs no program but the SDK, and starts no process or only a few nodes.</summary>
    public const string Quick = "Quick";

    /// <summary>Always runs, in the stage <c>conventions</c>. The test checks the text of sources or pages.</summary>
    public const string Conventions = "Conventions";

    /// <summary>Runs with <c>--all</c> and <c>--release</c>.</summary>
    public const string All = "All";

    /// <summary>Runs only with <c>--release</c>.</summary>
    public const string Release = "Release";

    /// <summary>Runs only with <c>--release</c>, on servers that boot systemd.</summary>
    public const string Systemd = "Systemd";

    /// <summary>Runs only in <c>scripts/search</c>: a story with real nodes at full size.</summary>
    public const string Search = "Search";

    /// <summary>
    /// For tests with real nodes that use <see cref="TimeLimit"/>. With <c>--all</c>, they run among the others. With <c>--release</c> and
    /// in the search, they run alone, and with their limits on time.
    /// </summary>
    public const string Timed = "Timed";
}
