using System.Collections.Immutable;
using Keva.Node.Base;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>
/// The active warnings. The registry logs a warning when its problem appears. It logs the end of the warning only after the problem has
/// been absent for a while, so a problem that comes and goes does not flood the log. One thread writes, and any thread may read.
/// </summary>
internal sealed class WarningRegistry(ILogger logger)
{
    /// <summary>
    /// How long a problem must be absent before the end of the warning is logged. If the problem comes back later, it is a new warning.
    /// </summary>
    public static readonly TimeSpan ClearDelay = TimeSpan.FromSeconds(30);

    private readonly SortedDictionary<string, Entry> entries = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, long> raised = new(StringComparer.Ordinal);
    private volatile Published published = new([], ImmutableSortedDictionary<string, long>.Empty);

    /// <summary>The warnings of the last check, ordered by code.</summary>
    public IReadOnlyList<Warning> Current => published.Warnings;

    /// <summary>How many times each warning was raised, by code. A warning that was never raised has the count 0.</summary>
    public IReadOnlyDictionary<string, long> Raised => published.Raised;

    /// <summary>Takes the results of all rules in one check.</summary>
    public void Update(IEnumerable<(string Code, Finding? Finding)> findings, TimeSpan now, DateTimeOffset wallClock)
    {
        foreach (var (code, finding) in findings)
        {
            raised.TryAdd(code, 0);
            if (finding is not null)
            {
                Record(code, finding, now, wallClock);
            }
            else if (entries.TryGetValue(code, out var entry) && now - entry.LastFound >= ClearDelay)
            {
                entries.Remove(code);
                NodeLog.WarningOver(logger, code, (long)(entry.LastFound - entry.RaisedAt).TotalSeconds, entry.Warning.Text);
            }
        }

        Publish(now);
    }

    private void Record(string code, Finding finding, TimeSpan now, DateTimeOffset wallClock)
    {
        var warning = new Warning(code, wallClock, finding.Text, finding.Hint) { Detours = finding.Detours };
        if (entries.TryGetValue(code, out var entry))
        {
            entries[code] = entry with { LastFound = now, Warning = warning with { Since = entry.Warning.Since } };
            return;
        }

        entries.Add(code, new Entry(warning, now, now));
        raised[code]++;
        NodeLog.WarningRaised(logger, code, finding.Text, finding.Hint);
    }

    private void Publish(TimeSpan now)
    {
        var before = published;
        var warnings = entries.Values.Where(entry => entry.LastFound == now).Select(entry => entry.Warning).ToImmutableArray();
        if (!warnings.AsSpan().SequenceEqual(before.Warnings.AsSpan()) || before.Raised.Count != raised.Count)
        {
            published = new Published(warnings, raised.ToImmutableSortedDictionary(StringComparer.Ordinal));
        }
    }

    private sealed record Entry(Warning Warning, TimeSpan RaisedAt, TimeSpan LastFound);

    private sealed record Published(ImmutableArray<Warning> Warnings, ImmutableSortedDictionary<string, long> Raised);
}
