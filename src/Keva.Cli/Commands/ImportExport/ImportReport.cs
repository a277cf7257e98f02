using System.Globalization;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.ImportExport;

/// <summary>Counts what an import does with the keys, and warns about properties that Keva does not support.</summary>
internal sealed class ImportReport(bool isDryRun)
{
    private const int MaxListedKeys = 10;
    private const int MaxPrintedLength = 100;

    private readonly Lock gate = new();
    private long found;
    private long refused;
    private long withFlags;
    private long expired;
    private long withNamespace;

    public bool HasRefused => refused > 0;

    public void Record(ImportedEntry entry)
    {
        found++;
        withFlags += entry.HasFlags ? 1 : 0;
        expired += entry.HasExpired ? 1 : 0;
        withNamespace += entry.HasNamespace ? 1 : 0;
    }

    /// <summary>Counts a refused key. Only the first few refused keys are printed. Thread-safe.</summary>
    public void RecordRefusal(ImportedEntry entry, string problem)
    {
        lock (gate)
        {
            if (++refused <= MaxListedKeys)
            {
                Terminal.Error(
                    $"left out '{Terminal.OneLine(TextTruncation.Truncate(entry.Key, MaxPrintedLength).ToString())}"
                    + $"{(entry.Key.Length > MaxPrintedLength ? "…" : "")}': {problem}");
            }
        }
    }

    public void Print(CommandOutput output, ImportRun run)
    {
        Warn(refused - MaxListedKeys, "more left out");
        Warn(withFlags, "with flags, which Keva does not have; their values are imported");
        Warn(expired, "left out, because they have expired since the export");
        Warn(withNamespace, "in a namespace or partition, which Keva does not have; keys of the same name become one");
        if (found == 0)
        {
            // Warn about a file without keys, because it may be the result of a failed export.
            Terminal.Error("there is no key in it");
        }

        output.Print(
            new ImportOutput(found, run.Written, run.Existing, refused, expired, isDryRun),
            CliJson.Default.ImportOutput,
            isDryRun ? $"{CountText.Of(found - refused - expired, "key")} can be imported; nothing was changed" : Describe(run));
    }

    private static string Describe(ImportRun run)
    {
        var imported = $"{CountText.Of(run.Written, "key")} imported";
        return run.Existing > 0 ? string.Create(CultureInfo.InvariantCulture, $"{imported}, {run.Existing} existed already") : imported;
    }

    private static void Warn(long count, string what)
    {
        if (count > 0)
        {
            Terminal.Error(string.Create(CultureInfo.InvariantCulture, $"keys {what}: {count}"));
        }
    }
}
