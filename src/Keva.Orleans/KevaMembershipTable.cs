using System.Text.Json;
using Keva.Client;
using static Keva.Orleans.ServiceStore;

namespace Keva.Orleans;

/// <summary>
/// The table's version is one key, and each silo has a row. One transaction changes both. A silo's heartbeat has a key of its own, because
/// Orleans requires that a heartbeat leaves the row's ETag usable.
/// </summary>
internal sealed class KevaMembershipTable(ServiceStore store, string clusterId) : IMembershipTable
{
    private readonly KevaClient client = store.Client;
    private readonly string prefix = PrefixOf(store, clusterId);

    private string VersionKey => prefix + "version";

    /// <summary>A table without keys is empty, and has version 0.</summary>
    public Task InitializeMembershipTable(bool tryInitTableVersion) => Task.CompletedTask;

    public Task DeleteMembershipTableEntries(string clusterId) => client.DeletePrefixAsync(PrefixOf(store, clusterId));

    public async Task CleanupDefunctSiloEntries(DateTimeOffset beforeDate)
    {
        foreach (var (silo, etag) in (await ReadAll().ConfigureAwait(false)).Members)
        {
            DateTime[] updates = [silo.StartTime, silo.IAmAliveTime, .. silo.SuspectTimes?.Select(static vote => vote.Item2) ?? []];
            if (silo.Status == SiloStatus.Dead && updates.Max() < beforeDate.UtcDateTime)
            {
                var row = RowKey(silo.SiloAddress);
                await client.TransactAsync(new KevaTransaction
                {
                    If = [KevaCondition.RevisionIs(row, RevisionOf(etag))],
                    Then = [KevaCommand.Delete(row), KevaCommand.Delete(HeartbeatKey(silo.SiloAddress))],
                }).ConfigureAwait(false);
            }
        }
    }

    public async Task<MembershipTableData> ReadRow(SiloAddress key)
    {
        var table = await ReadAll().ConfigureAwait(false);
        return table.TryGet(key) is { } row ? new MembershipTableData(row, table.Version) : new MembershipTableData(table.Version);
    }

    public async Task<MembershipTableData> ReadAll()
    {
        while (true)
        {
            // A list may have several pages. The rows fit the version if that version is the same before and after the list.
            var version = await client.GetAsync(VersionKey).ConfigureAwait(false);
            var keys = await TryListAsync().ConfigureAwait(false);
            if (keys is not null && (await client.GetAsync(VersionKey).ConfigureAwait(false))?.Revision == version?.Revision)
            {
                var rows = keys.Values.Where(key => key.Key.StartsWith(prefix + "silos/", StringComparison.Ordinal));
                return new MembershipTableData(
                    [.. rows.Select(row => Tuple.Create(EntryOf(row, keys), ETagOf(row.Revision)))],
                    new TableVersion(version?.ReadJson(RowJson.Default.Int32).Value ?? 0, ETagOf(version?.Revision ?? 0)));
            }
        }
    }

    public Task<bool> InsertRow(MembershipEntry entry, TableVersion tableVersion) => WriteAsync(entry, revision: 0, tableVersion);

    public async Task<bool> UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        RevisionOf(etag) is > 0 and var revision && await WriteAsync(entry, revision, tableVersion).ConfigureAwait(false);

    public Task UpdateIAmAlive(MembershipEntry entry)
    {
        var time = JsonSerializer.SerializeToUtf8Bytes(entry.IAmAliveTime, RowJson.Default.DateTime);
        return client.TransactAsync(new KevaTransaction
        {
            If = [KevaCondition.Exists(RowKey(entry.SiloAddress))],
            Then = [KevaCommand.Set(HeartbeatKey(entry.SiloAddress), time)],
        });
    }

    /// <summary>Returns null if the cluster could not keep the moment of the list.</summary>
    private async Task<Dictionary<string, KevaEntry>?> TryListAsync()
    {
        try
        {
            return await client.ListAsync(prefix).ToDictionaryAsync(static key => key.Key, StringComparer.Ordinal).ConfigureAwait(false);
        }
        catch (KevaException exception) when (exception.Code == "compacted")
        {
            return null;
        }
    }

    private static string PrefixOf(ServiceStore store, string clusterId) => $"{store.Prefix}clusters/{Segment(clusterId)}/";

    private string RowKey(SiloAddress silo) => $"{prefix}silos/{Segment(silo.ToParsableString())}";

    private string HeartbeatKey(SiloAddress silo) => $"{prefix}heartbeats/{Segment(silo.ToParsableString())}";

    private MembershipEntry EntryOf(KevaEntry stored, Dictionary<string, KevaEntry> keys)
    {
        var row = stored.ReadJson(RowJson.Default.SiloRow).Value!;
        var heartbeat = keys.GetValueOrDefault(HeartbeatKey(SiloAddress.FromParsableString(row.Address)));
        return row.ToEntry(heartbeat?.ReadJson(RowJson.Default.DateTime).Value);
    }

    private async Task<bool> WriteAsync(MembershipEntry entry, long revision, TableVersion version)
    {
        var row = RowKey(entry.SiloAddress);
        var write = new KevaTransaction
        {
            If = [KevaCondition.RevisionIs(VersionKey, RevisionOf(version.VersionEtag)), KevaCondition.RevisionIs(row, revision)],
            Then =
            [
                KevaCommand.Set(VersionKey, JsonSerializer.SerializeToUtf8Bytes(version.Version, RowJson.Default.Int32)),
                KevaCommand.Set(row, JsonSerializer.SerializeToUtf8Bytes(SiloRow.Of(entry), RowJson.Default.SiloRow)),
            ],
        };
        return (await client.TransactAsync(write).ConfigureAwait(false)).Succeeded;
    }
}
