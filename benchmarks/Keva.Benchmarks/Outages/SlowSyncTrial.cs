using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Reports;
using Keva.Benchmarks.Scenarios;
using Keva.Benchmarks.Servers;
using Keva.ClientDriver;

namespace Keva.Benchmarks.Outages;

/// <summary>Makes each sync take longer than the applications wait, so that they cancel every call. Then syncs are fast again.</summary>
internal sealed class SlowSyncTrial(int size) : OutageTrial(size)
{
    private const int Clients = 20;
    private const int PerSecond = 1500;

    private static readonly Metric Records = new("idempotency_records", "idempotency records afterwards", 0);
    private static readonly Metric Prompt = new("prompt_seconds", "s until all calls take under 100 ms", 1);
    private static readonly TimeSpan SyncDelay = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(100);

    // Even a healthy machine pauses for 100 ms now and then, and one cancelled call would fail the trial.
    private static readonly TimeSpan PatienceAfterwards = TimeSpan.FromSeconds(1);

    public override IReadOnlyList<(string Name, string Title)> Workloads =>
        [(Workload, "syncs of 150 ms, and 1,500 increments a second that 20 clients cancel after 100 ms")];

    public override IReadOnlyList<(Metric Metric, Bound Bound)> Aims => [OfferedAim, RecoveryAim];

    protected override double DefaultMinutes => 2;

    private string Workload => NameOf("slow-syncs");

    protected override async Task MeasureAsync(BenchContext context, KevaBuild build)
    {
        await using var cluster = new KevaCluster(build, context.Options.Directory, Size);
        var disks = await cluster.UseSlowDisksAsync(context.Cancellation);
        await context.StartNodesAsync(cluster);
        await using var driver = await StartDriverAsync(context, cluster, build.Commit);
        await DriveAsync(context, driver, new PhasedRound(PhasedCall.Increment, Clients, [new Phase(WarmUpSeconds, PerSecond)]));

        var slow = new Phase(TroubleSeconds(context), PerSecond) { CancelAfter = Patience };
        var fast = new Phase(RecoverySeconds(context), PerSecond) { CancelAfter = PatienceAfterwards, SlowAfter = Patience };
        SetDelay(SyncDelay);
        var running = DriveAsync(context, driver, new PhasedRound(PhasedCall.Increment, Clients, [slow, fast]));
        await Task.Delay(TimeSpan.FromSeconds(slow.Seconds), context.Cancellation);
        SetDelay(TimeSpan.Zero);
        var result = await running;

        AddCalls(context, Workload, cluster.Name, slow, result.Phases[0]);
        context.Figures.Add(Workload, cluster.Name, Recovery, result.Phases[1].LastFailure);
        context.Figures.Add(Workload, cluster.Name, Prompt, result.Phases[1].LastSlowCall);
        var records = await cluster.SeriesAsync(cluster.Nodes[0], "keva_store_kept_answers", context.Cancellation);
        context.Figures.Add(Workload, cluster.Name, Records, records.Sum());
        ShowFailures($"{Workload} {cluster.Name}, afterwards", result.Phases[1]);

        void SetDelay(TimeSpan delay)
        {
            foreach (var node in cluster.Nodes)
            {
                disks.SetDelay(node.Name, delay);
            }
        }
    }
}
