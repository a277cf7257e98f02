using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Reports;
using Keva.Benchmarks.Scenarios;
using Keva.Benchmarks.Servers;
using Keva.ClientDriver;

namespace Keva.Benchmarks.Outages;

/// <summary>Fills all disks under a busy application, and kills the leader at half time. Another application reads and deletes.</summary>
internal sealed class FullDiskTrial(int size) : OutageTrial(size)
{
    /// <summary>Release 1.3.0, whose client repeats a refused batch with all its bytes.</summary>
    private const string CommitOfClient = "d51539f";

    private const int SetsPerSecond = 500;
    private const int ValueBytes = 4096;
    private const int ProbesPerSecond = 5;
    private const int DiskMebibytes = 128;

    private static readonly Metric FailedReads = new("failed_reads", "failed reads", 0);
    private static readonly Metric FailedDeletions = new("failed_deletions", "failed deletions", 0);
    private static readonly Metric ReserveLeft = new("reserve_left_mib", "reserve left, MiB", 1);

    // The reserve has 32 MiB. The writes from before the disk was full need some of them for their checkpoint.
    private static readonly Bound Lasts = new(8, IsMinimum: true, " MiB");

    public override IReadOnlyList<(string Name, string Title)> Workloads =>
        [(Workload, "full disks, 500 sets of 4 KB a second by the client of 1.3.0, and a killed leader")];

    public override IReadOnlyList<(Metric Metric, Bound Bound)> Aims =>
        [OfferedAim, (FailedReads, Bound.AtMost(0, "")), (FailedDeletions, Bound.AtMost(0, "")), (ReserveLeft, Lasts)];

    protected override double DefaultMinutes => 1;

    private string Workload => NameOf("full-disks");

    protected override async Task MeasureAsync(BenchContext context, KevaBuild build)
    {
        await using var cluster = new KevaCluster(build, context.Options.Directory, Size);
        await using var disks = new SmallDisks(cluster);
        await disks.MountAsync(DiskMebibytes, context.Cancellation);
        await using var driver = await StartDriverAsync(context, cluster, CommitOfClient);
        await context.StartNodesAsync(cluster);

        // The warm-up writes the keys that are read and deleted later.
        await DriveAsync(context, driver, Sets(new Phase(WarmUpSeconds, SetsPerSecond)));
        await using var reader = new Applications(AddressesOf(cluster));
        await using var deleter = new Applications(AddressesOf(cluster));
        await Task.WhenAll(reader.RunAsync(Probes(PhasedCall.Get, seconds: 0)), deleter.RunAsync(Probes(PhasedCall.Delete, seconds: 0)));
        disks.Fill();

        var busy = new Phase(TroubleSeconds(context), SetsPerSecond);
        var sets = DriveAsync(context, driver, Sets(busy));
        var reads = reader.RunAsync(Probes(PhasedCall.Get, busy.Seconds));
        var deletions = deleter.RunAsync(Probes(PhasedCall.Delete, busy.Seconds));
        await Task.Delay(TimeSpan.FromSeconds(busy.Seconds / 2.0), context.Cancellation);
        await KillLeaderAsync(cluster, context.Cancellation);

        AddCalls(context, Workload, cluster.Name, busy, (await sets).Phases[0]);
        AddFailures(FailedReads, (await reads).Phases[0]);
        AddFailures(FailedDeletions, (await deletions).Phases[0]);
        context.Figures.Add(Workload, cluster.Name, ReserveLeft, cluster.Nodes.Min(BytesLeftOf) / (1024.0 * 1024));

        void AddFailures(Metric metric, PhaseResult result)
        {
            context.Figures.Add(Workload, cluster.Name, metric, result.Failures.Values.Sum());
            ShowFailures($"{Workload} {cluster.Name}, {metric.Heading}", result);
        }
    }

    private static PhasedRound Sets(Phase phase) => new(PhasedCall.Set, Clients: 1, [phase]) { ValueBytes = ValueBytes };

    private static PhasedRound Probes(PhasedCall call, int seconds) => new(call, Clients: 1, [new Phase(seconds, ProbesPerSecond)]);

    /// <summary>A single node has no successor, so it starts again on its full disk.</summary>
    private static async Task KillLeaderAsync(KevaCluster cluster, CancellationToken cancellation)
    {
        var leader = await cluster.LeaderAsync(cancellation);
        await leader.KillAsync();
        if (cluster.Nodes.Count == 1)
        {
            cluster.Start(leader);
        }
    }

    /// <summary>The reserve is a file until the node needs its space.</summary>
    private static long BytesLeftOf(ServerNode node)
    {
        var reserve = new FileInfo(Path.Combine(node.DataDirectory, "journal.db-reserve"));
        return new DriveInfo(node.DataDirectory).AvailableFreeSpace + (reserve.Exists ? reserve.Length : 0);
    }
}
