using System.IO.Enumeration;
using Keva.Benchmarks.Servers;

namespace Keva.Benchmarks.Scenarios;

/// <summary>The options of a run.</summary>
internal sealed record BenchOptions
{
    /// <summary>How long each measurement takes.</summary>
    public required double Seconds { get; init; }

    /// <summary>How long a workload with a steady load takes; null for that workload's default.</summary>
    public double? Minutes { get; init; }

    /// <summary>Where the soak keeps its cluster for later soaks; null for a cluster that ends with the run.</summary>
    public string? SoakDirectory { get; init; }

    public required int Rounds { get; init; }

    /// <summary>The names of the workloads to run, in which <c>*</c> stands for any text. If there are none, all workloads run.</summary>
    public required string[] Only { get; init; }

    public bool IsAgainstEtcd { get; init; }

    /// <summary>ZooKeeper takes part only in plain reads and writes, and in locks.</summary>
    public bool IsAgainstZooKeeper { get; init; }

    /// <summary>Redis takes part only in the calls through the .NET clients.</summary>
    public bool IsAgainstRedis { get; init; }

    /// <summary>Whether every load also measures etcd with a separate connection for each request in flight.</summary>
    public bool IsWithUnsharedEtcd { get; init; }

    /// <summary>An older build to measure beside today's.</summary>
    public KevaBuild? Release { get; init; }

    /// <summary>The ordinary build of today's sources, to measure beside the native program.</summary>
    public KevaBuild? Ordinary { get; init; }

    /// <summary>Null unless the run also measures nodes that save their changes.</summary>
    public KevaBuild? WithChanges { get; init; }

    public KevaBuild? WithFollower { get; init; }

    public KevaBuild? WithVersions { get; init; }

    /// <summary>All builds of Keva that the run compares.</summary>
    public KevaBuild[] Builds =>
        [.. new[] { KevaBuild.Current, WithChanges, WithFollower, WithVersions, Ordinary, Release }.OfType<KevaBuild>()];

    /// <summary>The directory for the servers' data.</summary>
    public required string Directory { get; init; }

    /// <summary>
    /// How long the load runs before each measurement. The first request to a fresh server costs a thousand times more
    /// than others.
    /// </summary>
    public double WarmUpSeconds => Math.Min(1, Seconds / 2);

    /// <summary>
    /// How long a load runs on each cluster before its first measurement. If a measurement takes less than a second,
    /// the user only wants to see that the benchmark works. Native programs compile nothing, so they are warm sooner.
    /// </summary>
    public double ClusterWarmUpSeconds => Seconds switch
    {
        < 1 => Seconds,
        _ when Array.TrueForAll(Builds, build => build.IsNative) => 3,
        _ => 10,
    };

    /// <summary>Whether to measure the bare HTTP server, too.</summary>
    public bool IsWithBareServer { get; init; } = true;

    public bool IsWanted(string workload) =>
        Only.Length == 0 || Only.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, workload));
}
