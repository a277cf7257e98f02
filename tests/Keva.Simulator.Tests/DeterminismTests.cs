using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Keva.Node.Base;
using Keva.Tests;

namespace Keva.Simulator.Tests;

[Trait(Tier.Name, Tier.All)]
public sealed class DeterminismTests
{
    // Seeds with short runs.
    private static readonly int[] Seeds = [6, 9, 48];

    private static readonly string Program = Path.Combine(AppContext.BaseDirectory, "Keva.Simulator");

    [Fact]
    public async Task Each_seed_gives_its_own_trace_that_is_identical_in_every_process()
    {
        var hashes = new HashSet<string>(StringComparer.Ordinal);
        foreach (var seed in Seeds)
        {
            // One process uses tiered compilation and the other does not. The JIT mode must not affect the trace.
            var traces = await Task.WhenAll(TraceAsync(seed), TraceAsync(seed, tiered: false));
            Assert.True(traces[0].Bytes > 1_000_000, "a trace has every step");
            Assert.True(traces[0] == traces[1], $"seed {seed}: one trace ends in {traces[0].Hash}, the other in {traces[1].Hash}");
            Assert.True(hashes.Add(traces[0].Hash), $"seed {seed} has a trace of its own");
        }
    }

    [Fact]
    public async Task A_run_does_not_depend_on_the_commit_that_was_built()
    {
        var start = new ProcessStartInfo(Program, ["--seed", "9", "--trace"]) { RedirectStandardOutput = true, UseShellExecute = false };
        using var process = Process.Start(start)!;
        var trace = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();

        Assert.Contains("SoftwareVersion", trace, StringComparison.Ordinal);
        Assert.DoesNotContain(NodeVersion.Text, trace, StringComparison.Ordinal);
    }

    private static async Task<(string Hash, long Bytes)> TraceAsync(int seed, bool tiered = true)
    {
        string[] arguments = ["--seed", seed.ToString(CultureInfo.InvariantCulture), "--trace"];
        var start = new ProcessStartInfo(Program, arguments) { RedirectStandardOutput = true, UseShellExecute = false };
        start.Environment["DOTNET_TieredCompilation"] = tiered ? "1" : "0";
        using var process = Process.Start(start)!;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[1 << 16];
        var bytes = 0L;
        int count;
        while ((count = await process.StandardOutput.BaseStream.ReadAsync(buffer)) > 0)
        {
            hash.AppendData(buffer.AsSpan(0, count));
            bytes += count;
        }

        await process.WaitForExitAsync();
        Assert.Equal(0, process.ExitCode);
        return (Convert.ToHexString(hash.GetHashAndReset()), bytes);
    }
}
