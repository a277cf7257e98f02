using System.Globalization;
using Keva.Client;
using static Keva.Orleans.ServiceStore;

namespace Keva.Orleans;

/// <summary>Stores each reminder as one key. A key begins with its grain's hash, so a silo lists only its own range of the ring.</summary>
internal sealed class KevaReminderTable(ServiceStore store) : IReminderTable
{
    // A list cannot end at a key, so a page may reach beyond the range.
    private const int PageSize = 200;

    private readonly KevaClient client = store.Client;
    private readonly string prefix = store.Prefix + "reminders/";

    public Task StartAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;

    public async Task<ReminderTableData> ReadRows(GrainId grainId) =>
        new(await ForGrainAsync(ListAsync(FolderOf(grainId), after: null, grainId.GetUniformHashCode())).ConfigureAwait(false));

    /// <summary>The range excludes its beginning, and includes its end. It may wrap around.</summary>
    public async Task<ReminderTableData> ReadRows(uint begin, uint end)
    {
        var found = await ForGrainAsync(ListAsync(prefix, begin, begin < end ? end : uint.MaxValue)).ConfigureAwait(false);
        if (begin >= end)
        {
            found.AddRange(await ForGrainAsync(ListAsync(prefix, after: null, end)).ConfigureAwait(false));
        }

        return new ReminderTableData(found);
    }

    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) =>
        await ForGrainAsync(client.GetAsync(KeyOf(grainId, reminderName))).ConfigureAwait(false) is { } stored ? EntryOf(stored) : null;

    public async Task<string?> UpsertRow(ReminderEntry entry)
    {
        var write = client.SetJsonAsync(KeyOf(entry.GrainId, entry.ReminderName), ReminderRow.Of(entry), RowJson.Default.ReminderRow);
        return ETagOf(await ForGrainAsync(write).ConfigureAwait(false));
    }

    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) => RevisionOf(eTag) is > 0 and var revision
        && await ForGrainAsync(client.TryDeleteAsync(KeyOf(grainId, reminderName), revision)).ConfigureAwait(false);

    public Task TestOnlyClearTable() => client.DeletePrefixAsync(prefix);

    private static ReminderEntry EntryOf(KevaEntry stored) => stored.ReadJson(RowJson.Default.ReminderRow).Value!.ToEntry(stored.Revision);

    private string FolderOf(uint hash) => string.Create(CultureInfo.InvariantCulture, $"{prefix}{hash:X8}/");

    private string FolderOf(GrainId grain) => $"{FolderOf(grain.GetUniformHashCode())}{Segments(grain)}/";

    private string KeyOf(GrainId grain, string name) => FolderOf(grain) + Segment(name);

    /// <summary>Sorts behind all keys with this hash, because a slash sorts before a digit.</summary>
    private string EndOf(uint hash) => FolderOf(hash)[..^1] + "0";

    private async Task<List<ReminderEntry>> ListAsync(string folder, uint? after, uint last)
    {
        var found = new List<ReminderEntry>();
        var end = EndOf(last);
        var range = new KevaRange { Prefix = folder, After = after is { } hash ? EndOf(hash) : null, Limit = PageSize, WithValues = true };
        do
        {
            var page = await client.ListPageAsync(range).ConfigureAwait(false);
            var inRange = page.Keys.TakeWhile(key => string.CompareOrdinal(key.Key, end) < 0);
            found.AddRange(inRange.Select(static key => EntryOf(new KevaEntry(key.Key, key.Value, key.Revision))));
            range = range with { After = page.Next };
        }
        while (range.After is not null && string.CompareOrdinal(range.After, end) < 0);

        return found;
    }
}
