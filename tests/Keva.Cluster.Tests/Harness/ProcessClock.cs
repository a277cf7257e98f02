using System.Globalization;

namespace Keva.Cluster.Tests.Harness;

/// <summary>
/// The time of day as one process sees it. A test can set this clock while the process runs. The machine's clock stays as it is, and so
/// does the time that the process measures. Needs the program of Debian's package <c>faketime</c>.
/// </summary>
internal sealed class ProcessClock : IDisposable
{
    public const string Program = "faketime";

    private readonly TemporaryDirectory directory = new();

    private ProcessClock(string library)
    {
        Environment = new Dictionary<string, string>
        {
            ["LD_PRELOAD"] = library,
            ["FAKETIME_TIMESTAMP_FILE"] = directory.Sub("offset"),
            ["FAKETIME_CACHE_DURATION"] = "1",
            ["FAKETIME_DONT_FAKE_MONOTONIC"] = "1",

            // Without this, waits of .NET end at once while the clock is behind.
            ["FAKETIME_FORCE_MONOTONIC_FIX"] = "0",
        };
        Set(TimeSpan.Zero);
    }

    /// <summary>What a process needs in its environment to have this clock.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; }

    public static async Task<ProcessClock> CreateAsync()
    {
        // Ask faketime for the path of its library.
        var found = await BashCommand.RunAsync(
            $"{Program} -f +0 printenv LD_PRELOAD", Path.GetTempPath(), new Dictionary<string, string>());
        return new ProcessClock(found.Output.Trim());
    }

    /// <summary>Within a second, the process sees a clock that is off by this much.</summary>
    public void Set(TimeSpan offset)
    {
        // Replace the file atomically, so that a reader never sees a partly written number.
        var text = string.Create(
            CultureInfo.InvariantCulture, $"{(offset < TimeSpan.Zero ? '-' : '+')}{offset.Duration().TotalSeconds:f0}");
        File.Move(directory.WriteFile("next", text), directory.Sub("offset"), overwrite: true);
    }

    public void Dispose() => directory.Dispose();
}
