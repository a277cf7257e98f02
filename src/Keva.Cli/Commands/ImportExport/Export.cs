using Keva.Client;

namespace Keva.Cli.Commands.ImportExport;

/// <summary>
/// Writes the keys of one moment. The first lines wait in memory, so that the export can begin again if the cluster loses that moment.
/// </summary>
/// <param name="maxHeldBytes">Beyond this size, the lines go to the output at once.</param>
internal sealed class Export(Stream output, int maxHeldBytes = 16 << 20)
{
    private const int MaxAttempts = 3;

    private ExportLines held = new();
    private bool hasWritten;

    public long Exported { get; private set; }

    /// <summary>How many keys were left out because they end with a session.</summary>
    public long OfSessions { get; private set; }

    /// <summary>How many keys were left out because they have expired.</summary>
    public long Expired { get; private set; }

    /// <summary>The spaces and parts that were left out.</summary>
    public SortedSet<string> Skipped { get; } = new(StringComparer.Ordinal);

    public async Task RunAsync(KevaRange range, Func<KevaRange, Task<KevaPage>> readPage)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await ReadAllAsync(range with { WithValues = true, KeepsMoment = true }, readPage);
                Flush();
                return;
            }
            catch (KevaException exception) when (exception.Code == "compacted" && !hasWritten && attempt < MaxAttempts)
            {
                held = new();
                Exported = 0;
                OfSessions = 0;
                Expired = 0;
                Skipped.Clear();
            }
        }
    }

    private async Task ReadAllAsync(KevaRange range, Func<KevaRange, Task<KevaPage>> readPage)
    {
        do
        {
            var page = await readPage(range);
            Add(page);
            if (hasWritten || held.Written.Length > maxHeldBytes)
            {
                Flush();
            }

            range = range.NextRange(page);
        }
        while (range.After is not null);
    }

    private void Add(KevaPage page)
    {
        var now = TimeProvider.System.GetUtcNow();
        Skipped.UnionWith(page.Skipped ?? []);
        foreach (var key in page.Keys)
        {
            if (key.IsOfSession)
            {
                OfSessions++;
            }
            else if (key.TimeToLive == TimeSpan.Zero)
            {
                Expired++;
            }
            else
            {
                held.Add(key, now);
                Exported++;
            }
        }
    }

    private void Flush()
    {
        hasWritten = true;
        output.Write(held.Written);
        held = new();
    }
}
