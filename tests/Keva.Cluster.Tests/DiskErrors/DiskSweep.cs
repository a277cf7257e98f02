using System.Collections.Concurrent;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.DiskErrors;

/// <summary>Runs a scenario once to record its calls to the disk, and then once for each <see cref="DiskFault"/>.</summary>
/// <param name="isWhole">If false, only the first sync and the first rename of the scenario's main file fail.</param>
internal sealed class DiskSweep(ITestOutputHelper output, bool isWhole)
{
    public const string Compiler = "cc";

    private static readonly ParallelOptions Parallelism = new() { MaxDegreeOfParallelism = 4 };

    /// <param name="prefix">Only calls on paths with this prefix fail, and syncs of the directory that contains these paths.</param>
    /// <param name="mainFile">The path of the main file, or the end of that path if its name differs from run to run.</param>
    public async Task RunAsync(string prefix, string mainFile, Func<FailingDisk, Task> scenario)
    {
        using var build = new TemporaryDirectory();
        var library = await CompileAsync(build);
        using var healthy = new FailingDisk(library, fault: null);
        await RunOnceAsync(healthy, scenario);
        mainFile = mainFile[0] == '/' ? mainFile : healthy.Calls.First(call => call.File.EndsWith(mainFile, StringComparison.Ordinal)).File;
        Assert.Contains(healthy.Calls, call => call.IsGood(DiskCall.Write, mainFile));
        Assert.Contains(healthy.Calls, call => call.IsGood(DiskCall.Sync, mainFile));

        // The probe only measures the disk, and repeats one step as often as its time allows.
        var faults = DiskFault.AllOf(healthy.Calls)
            .Where(fault => fault.File.StartsWith(prefix, StringComparison.Ordinal) || fault.File == Path.GetDirectoryName(prefix))
            .Where(fault => fault is not { File: "/node/sync-probe.tmp", Ordinal: > 1 })
            .Where(fault => isWhole || (fault.File == mainFile && IsInSample(fault)))
            .ToArray();
        var failures = new ConcurrentQueue<string>();
        var hits = 0;
        await Parallel.ForEachAsync(faults, Parallelism, async (fault, _) =>
        {
            using var disk = new FailingDisk(library, fault);
            if (await Record.ExceptionAsync(() => RunOnceAsync(disk, scenario)) is { } failure)
            {
                failures.Enqueue($"--- {fault}: {failure}");
            }

            Interlocked.Add(ref hits, disk.HasFailed ? 1 : 0);
        });

        // A node batches its writes differently in each run, so a run may end before the last calls of the recording.
        output.WriteLine($"{hits} of {faults.Length} faults have occurred");
        Assert.True(failures.IsEmpty, string.Join('\n', failures));
        Assert.InRange(hits, (faults.Length / 2) + 1, faults.Length);
    }

    private static async Task RunOnceAsync(FailingDisk disk, Func<FailingDisk, Task> scenario)
    {
        await scenario(disk);
        disk.AssertOutcomeIsTrue();
    }

    private static bool IsInSample(DiskFault fault) =>
        fault is (DiskCall.Sync, _, 1, DiskFault.InputOutput) or (DiskCall.Rename, _, 1, DiskFault.NoSpace);

    public static async Task<string> CompileAsync(TemporaryDirectory build)
    {
        var source = Repository.PathOf("tests/Keva.Cluster.Tests/DiskErrors/failing-disk.c");
        var library = build.Sub("failing-disk.so");
        var result = await KevaProcess.RunAsync(["-shared", "-fPIC", "-o", library, source], program: Compiler);
        Assert.True(result.ExitCode == 0, result.Errors);
        return library;
    }
}
