namespace Keva.Benchmarks.Servers;

/// <summary>Delays the syncs of running nodes, with the preloaded library <c>slow-disk.c</c>.</summary>
internal sealed class SlowDisks
{
    private readonly string directory;

    private SlowDisks(string directory) => this.directory = directory;

    private string Library => Path.Combine(directory, "slow-disk.so");

    private string ThroughputFile => Path.Combine(directory, "journals.throughput");

    /// <summary>Compiles the library into a directory, which the caller deletes.</summary>
    public static async Task<SlowDisks> CreateAsync(string directory, CancellationToken cancellation)
    {
        var disks = new SlowDisks(directory);
        var source = Path.Combine(AppContext.BaseDirectory, "Servers", "slow-disk.c");
        await ProgramOutput.CaptureAsync("cc", ["-shared", "-fPIC", "-o", disks.Library, source], cancellation);
        return disks;
    }

    /// <summary>The variables with which the node must start.</summary>
    public Dictionary<string, string> EnvironmentOf(string node) => new(StringComparer.Ordinal)
    {
        ["LD_PRELOAD"] = Library,
        ["SLOW_DISK"] = DelayFileOf(node),
        ["SLOW_JOURNAL"] = ThroughputFile,
    };

    public void SetDelay(string node, TimeSpan delay) => File.WriteAllBytes(DelayFileOf(node), new byte[(int)delay.TotalMilliseconds]);

    /// <summary>Limits the journal of each node. Checkpoints stay fast, so that the capacity is the same in every second.</summary>
    public void LimitJournals(int kilobytesPerSecond) => File.WriteAllBytes(ThroughputFile, new byte[kilobytesPerSecond]);

    private string DelayFileOf(string node) => Path.Combine(directory, $"{node}.delay");
}
