namespace Keva.Cluster.Tests.Harness;

/// <summary>A cluster in which everything can go wrong for one node, <see cref="Victim"/>: its process, disk, network and clock.</summary>
internal sealed class FaultyCluster : IAsyncDisposable
{
    // Disk space for the journal, its reserve and the checkpoint.
    private const int DiskMebibytes = 64;

    private readonly SmallDisk? disk;
    private readonly ProcessClock? clock;

    private FaultyCluster(ITestOutputHelper output, int size, SmallDisk? disk, ProcessClock? clock)
    {
        (this.disk, this.clock) = (disk, clock);
        Cluster = new ClusterUnderTest(
            output,
            size,
            ElectionTimeouts.Quick,
            name => name == "host1" && disk is not null ? Path.Combine(disk.Path, "data") : null,
            canBeCut: true);
        Victim.Environment = clock?.Environment;
    }

    public ClusterUnderTest Cluster { get; }

    public NodeUnderTest Victim => Cluster.Nodes[0];

    /// <summary>Null where <see cref="FactIfMayMountAttribute"/> skips the test.</summary>
    public SmallDisk Disk => disk!;

    /// <summary>Null where there is no <see cref="ProcessClock.Program"/>.</summary>
    public ProcessClock Clock => clock!;

    public static async Task<FaultyCluster> StartAsync(ITestOutputHelper output, int size)
    {
        var troubled = new FaultyCluster(
            output,
            size,
            SmallDisk.IsPossible(canStall: true) ? new SmallDisk(DiskMebibytes, canStall: true) : null,
            FactIfProgramAttribute.IsInstalled(ProcessClock.Program) ? await ProcessClock.CreateAsync() : null);
        try
        {
            troubled.Cluster.StartAll();
            await troubled.Cluster.WaitUntilReadyAsync();
            return troubled;
        }
        catch
        {
            await troubled.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        // A process that waits for its disk cannot end.
        disk?.Resume();
        await Cluster.DisposeAsync();
        disk?.Dispose();
        clock?.Dispose();
    }
}
