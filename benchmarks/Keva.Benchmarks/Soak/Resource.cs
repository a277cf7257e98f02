using Keva.Benchmarks.Figures;

namespace Keva.Benchmarks.Soak;

/// <summary>The levels of a resource in the middle and the last third of a soak.</summary>
internal readonly record struct Trend(double Middle, double Last, bool LevelsOff);

/// <summary>Something that a node could leak.</summary>
/// <param name="Share">The growth that counts as noise, as a share of the earlier value.</param>
/// <param name="Slack">The growth that always counts as noise.</param>
internal sealed record Resource(Metric Metric, double Share, double Slack)
{
    public static readonly Resource Memory = new(Metric.Memory, Share: 0.1, Slack: 0);

    // After each kill, the clients' connections gather at another node for a minute or two. Only a leak raises the minimum.
    public static readonly Resource OpenFiles = new(Metric.OpenFiles, Share: 0, Slack: 8)
    {
        LevelOf = samples => samples.DefaultIfEmpty(double.NaN).Min(),
    };

    public static readonly Resource Threads = new(Metric.Threads, Share: 0, Slack: 4);

    public static readonly Resource FilesOnDisk = new(Metric.FilesOnDisk, Share: 0, Slack: 2);

    // The number of change files depends on the rate of writes.
    public static readonly Resource BackupFiles = new(Metric.FilesOnDisk, Share: 0.2, Slack: 4);

    public static readonly Resource DiskSpace = new(Metric.DiskSpace, Share: 0.2, Slack: 16);

    public static readonly Resource[] All = [Memory, OpenFiles, Threads, FilesOnDisk, BackupFiles, DiskSpace];

    /// <summary>Sums up the samples of a span of time.</summary>
    public Func<IEnumerable<double>, double> LevelOf { get; private init; } = Figure.MedianOf;

    /// <summary>
    /// Judges evenly spaced samples. The first third does not count, because histories and logs fill then. Medians hide the peaks of
    /// restarts and the sawtooth of garbage collections. Fewer than three samples never level off.
    /// </summary>
    public Trend Judge(IReadOnlyList<double> samples)
    {
        var third = samples.Count / 3;
        var middle = LevelOf(samples.SkipLast(third).TakeLast(third));
        var last = LevelOf(samples.TakeLast(third));
        return new Trend(middle, last, LevelsOff: last - middle <= Math.Max(Slack, Share * middle));
    }
}
