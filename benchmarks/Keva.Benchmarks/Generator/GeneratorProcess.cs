using System.Diagnostics;
using System.Text.Json;
using Keva.LoadGenerator.Jobs;

namespace Keva.Benchmarks.Generator;

/// <summary>The load generator or the client driver, in a process of its own. It runs one job after the other.</summary>
internal sealed class GeneratorProcess(string program, params string[] arguments) : IAsyncDisposable
{
    /// <summary>The program of the load generator, from the same build as the benchmark.</summary>
    public static readonly string LoadGenerator = Path.Combine(AppContext.BaseDirectory, "Keva.LoadGenerator");

    private readonly Process process = Process.Start(new ProcessStartInfo(program, arguments)
    {
        UseShellExecute = false,
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
    })!;

    /// <summary>
    /// Returns the number of threads. On a small machine, one thread can send far more requests than three nodes beside
    /// it can answer. A large machine needs more threads.
    /// </summary>
    public static int ThreadsFor(int connections) => Math.Min(connections, Math.Clamp(Environment.ProcessorCount / 4, 1, 8));

    public int CountSockets() => new DirectoryInfo(FormattableString.Invariant($"/proc/{process.Id}/fd")).EnumerateFiles()
        .Count(file => file.LinkTarget?.StartsWith("socket:", StringComparison.Ordinal) == true);

    public Task<LoadResult> RunAsync<TJob>(TJob job, CancellationToken cancellation) => RunAsync<TJob, LoadResult>(job, cancellation);

    public async Task<TResult> RunAsync<TJob, TResult>(TJob job, CancellationToken cancellation)
    {
        await process.StandardInput.WriteLineAsync(JsonSerializer.Serialize(job).AsMemory(), cancellation);
        await process.StandardInput.FlushAsync(cancellation);
        var line = await process.StandardOutput.ReadLineAsync(cancellation)
            ?? throw new BenchmarkException($"{Path.GetFileName(program)} has ended; see its output above");
        return JsonSerializer.Deserialize<TResult>(line)!;
    }

    public async ValueTask DisposeAsync()
    {
        if (!process.HasExited)
        {
            process.Kill();
            await process.WaitForExitAsync();
        }

        process.Dispose();
    }
}
