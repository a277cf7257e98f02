using System.Collections.Immutable;
using Keva.Node.Base;
using Keva.Node.Telemetry.Warnings;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Platform.Telemetry.Warnings;

/// <summary>
/// The active warnings. The board logs a warning when its problem first appears. It logs the end of the warning only after the problem has
/// been absent for a while, so a problem that comes and goes does not flood the log. One thread writes, and any thread may read.
/// </summary>
internal sealed class WarningBoard(ILogger logger)
{
    /// <summary>
    /// How long a problem must be absent before the end of the warning is logged. If the problem comes back later, it is a new warning.
    /// </summary>
    public static readonly TimeSpan Hold = TimeSpan.FromSeconds(30);

    private readonly SortedDictionary<string, Entry> entries = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, long> raised = new(StringComparer.Ordinal);
    private volatile Shown shown = new([], ImmutableSortedDictionary<string, long>.Empty);

    /// <summary>The warnings of the last check, ordered by code.</summary>
    public IReadOnlyList<Warning> Current => shown.Warnings;

    /// <summary>How many times each warning was raised, by code. A warning that was never raised has the count 0.</summary>
    public IReadOnlyDictionary<string, long> Raised => shown.Raised;

    /// <summary>Takes the results of all rules in one check.</summary>
    public void Update(IEnumerable<(string Code, Finding? Finding)> findings, TimeSpan now, DateTimeOffset wallClock)
    {
        foreach (var (code, finding) in findings)
        {
            raised.TryAdd(code, 0);
            if (finding is not null)
            {
                Note(code, finding, now, wallClock);
            }
            else if (entries.TryGetValue(code, out var entry) && now - entry.LastFound >= Hold)
            {
                entries.Remove(code);
                NodeLog.WarningOver(logger, code, (long)(entry.LastFound - entry.Began).TotalSeconds, entry.Warning.Text);
            }
        }

        Show(now);
    }

    private void Note(string code, Finding finding, TimeSpan now, DateTimeOffset wallClock)
    {
        if (entries.TryGetValue(code, out var entry))
        {
            entries[code] = entry with { LastFound = now, Warning = entry.Warning with { Text = finding.Text, Hint = finding.Hint } };
            return;
        }

        entries.Add(code, new Entry(new Warning(code, wallClock, finding.Text, finding.Hint), now, now));
        raised[code]++;
        NodeLog.WarningRaised(logger, code, finding.Text, finding.Hint);
    }

    private void Show(TimeSpan now)
    {
        var before = shown;
        var warnings = entries.Values.Where(entry => entry.LastFound == now).Select(entry => entry.Warning).ToImmutableArray();
        if (!warnings.AsSpan().SequenceEqual(before.Warnings.AsSpan()) || before.Raised.Count != raised.Count)
        {
            shown = new Shown(warnings, raised.ToImmutableSortedDictionary(StringComparer.Ordinal));
        }
    }

    private sealed record Entry(Warning Warning, TimeSpan Began, TimeSpan LastFound);

    private sealed record Shown(ImmutableArray<Warning> Warnings, ImmutableSortedDictionary<string, long> Raised);
}
