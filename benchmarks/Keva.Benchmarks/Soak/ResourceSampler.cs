using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Scenarios;
using Keva.Benchmarks.Servers;
using Keva.LoadGenerator.Measuring;

namespace Keva.Benchmarks.Soak;

/// <summary>Samples the resources of each process and directory that lasts for the whole soak.</summary>
internal sealed class ResourceSampler
{
    private readonly List<Series> all = [];
    private int periodStart;

    public ResourceSampler(SoakCluster cluster)
    {
        foreach (var node in cluster.Nodes.Take(SoakOperator.NeverRestarted).Append(cluster.Follower))
        {
            AddProcess(node);
        }

        foreach (var node in cluster.Nodes.Take(SoakOperator.NeverReplaced))
        {
            AddDirectory(node.Name, node.DataDirectory, Resource.FilesOnDisk);
        }

        AddDirectory($"{cluster.Nodes[0].Name}'s backups", SoakCluster.BackupsOf(cluster.Nodes[0]), Resource.BackupFiles);
        AddDirectory("follower's copy", cluster.Follower.DataDirectory, Resource.BackupFiles);
        all = [.. all.OrderBy(series => Array.IndexOf(Resource.All, series.Resource))];
    }

    public int Growing => all.Count(series => !series.Trend.LevelsOff);

    /// <summary>The last samples, for a line of progress.</summary>
    public string Latest => string.Join(
        "; ",
        all.GroupBy(series => series.Resource, series => FormattableString.Invariant($"{series.Samples.LastOrDefault():0}"))
            .Select(values => $"{values.Key.Metric.Heading} {string.Join(' ', values)}"));

    public void Sample() => all.ForEach(series => series.Samples.Add(series.Measure()));

    /// <summary>Returns the levels since the last call.</summary>
    public (Metric Metric, double Value)[] EndPeriod()
    {
        var start = periodStart;
        periodStart = all[0].Samples.Count;
        return [.. all.Select(series => (series.Metric, series.Resource.LevelOf(series.Samples.Skip(start))))];
    }

    public void RecordTrends(FigureSet figures, string table)
    {
        foreach (var series in all)
        {
            var trend = series.Trend;
            figures.Add(table, "middle third", series.Metric, trend.Middle);
            figures.Add(table, "last third", series.Metric, trend.Last);
            if (!trend.LevelsOff)
            {
                BenchContext.Progress($"soak: {series.Metric.Heading} still grows, from {trend.Middle:0} to {trend.Last:0}");
            }
        }
    }

    private static int Count(ServerNode node, string directory) =>
        Directory.GetFileSystemEntries(FormattableString.Invariant($"/proc/{node.ProcessId}/{directory}")).Length;

    // A node may delete a file meanwhile. Exists and Length share one look at the file.
    private static long[] FileSizes(string directory)
    {
        var files = Directory.Exists(directory) ? new DirectoryInfo(directory).EnumerateFiles("*", SearchOption.AllDirectories) : [];
        return [.. files.Where(file => file.Exists).Select(file => file.Length)];
    }

    private void AddProcess(ServerNode node)
    {
        all.Add(new Series(Resource.Memory, node.Name, () => ProcessUsage.Of(node.ProcessId).ResidentBytes / 1e6));
        all.Add(new Series(Resource.OpenFiles, node.Name, () => Count(node, "fd")));
        all.Add(new Series(Resource.Threads, node.Name, () => Count(node, "task")));
    }

    private void AddDirectory(string owner, string directory, Resource files)
    {
        all.Add(new Series(files, owner, () => FileSizes(directory).Length));
        all.Add(new Series(Resource.DiskSpace, owner, () => FileSizes(directory).Sum() / 1e6));
    }

    private sealed record Series(Resource Resource, string Owner, Func<double> Measure)
    {
        public List<double> Samples { get; } = [];

        public Metric Metric => Resource.Metric.Of(Owner) with { Decimals = 0 };

        public Trend Trend => Resource.Judge(Samples);
    }
}
