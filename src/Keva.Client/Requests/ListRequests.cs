using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Keva.Client.Json;

namespace Keva.Client.Requests;

/// <summary>Reads pages of keys.</summary>
internal static class ListRequests
{
    public static async Task<KevaPage> ReadAsync(Requester requester, KevaRange range, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(range);
        var request = new NodeRequest("list", HttpMethod.Get, PathOf(range)) { Prefix = range.Prefix, KeepsMoment = range.KeepsMoment };
        var answer = await requester.AskAsync(request, cancellation).ConfigureAwait(false);
        var page = KevaJson.Read(answer.Body.Span, KevaJson.Default.PageMessage);
        return new KevaPage([.. page.Keys.Select(ToKey)], page.Prefixes ?? [], page.Next, page.Revision)
        {
            NextBytes = page.Next64,
            Skipped = page.Skipped,
            Count = page.Count,
            IsKept = page.Kept,
        };
    }

    /// <summary>Reads all keys with the prefix, as they were at the first page.</summary>
    public static async IAsyncEnumerable<KevaEntry> ReadMomentAsync(
        Requester requester, string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        var all = new KevaRange { Prefix = prefix, WithValues = true };
        var pages = new MomentPages((range, end) => ReadAsync(requester, range, end), requester.Clock, all);
        while (pages.HasMore)
        {
            foreach (var key in await pages.ReadNextAsync(cancellation).ConfigureAwait(false))
            {
                var lifetime = ReportedLifetime.InSeconds(key.TimeToLive);
                yield return new KevaEntry(key.Key, key.Value, key.Revision) { Lifetime = lifetime };
                await pages.RenewIfDueAsync(cancellation).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Reads all keys with the prefix for Keva's own loops, which prefer pages of different moments to a failure.
    /// </summary>
    public static async Task<List<KevaEntry>> ReadAllAsync(IKevaClient client, string prefix, CancellationToken cancellation = default)
    {
        try
        {
            return await client.ListAsync(prefix, cancellation).ToListAsync(cancellation).ConfigureAwait(false);
        }
        catch (KevaException exception) when (exception.Code == "compacted")
        {
            var entries = new List<KevaEntry>();
            var range = new KevaRange { Prefix = prefix, WithValues = true };
            do
            {
                var page = await client.ListPageAsync(range, cancellation).ConfigureAwait(false);
                entries.AddRange(page.Keys.Select(key => new KevaEntry(key.Key, key.Value, key.Revision)));
                range = range.NextRange(page);
            }
            while (range.After is not null);

            return entries;
        }
    }

    private static string PathOf(KevaRange range)
    {
        var path = new StringBuilder("/v1/storage/keys?limit=").Append(range.Limit.ToString(CultureInfo.InvariantCulture));
        Add("prefix", range.Prefix);
        if (range.AfterBytes is { } bytes)
        {
            path.Append("&after=").AppendJoin("", bytes.Select(one => string.Create(CultureInfo.InvariantCulture, $"%{one:X2}")));
        }
        else
        {
            Add("after", range.After);
        }

        Add("delimiter", range.Delimiter);
        Add("revision", range.Revision?.ToString(CultureInfo.InvariantCulture));
        Add("values", range.WithValues ? "true" : "");
        Add("count", range.WithCount ? "true" : "");
        Add("skip-unavailable", range.SkipsUnavailable ? "true" : "");
        Add("consistency", KeyRequests.NameOf(range.Consistency));
        return path.ToString();

        void Add(string name, string? value)
        {
            if (!string.IsNullOrEmpty(value))
            {
                path.Append('&').Append(name).Append('=').Append(RequestText.EscapePart(value));
            }
        }
    }

    private static KevaKey ToKey(KeyMessage key) => new(key.Key, key.Revision)
    {
        CreatedRevision = key.Created,
        Version = key.Version,
        Size = key.Size,
        TimeToLive = key.Ttl is { } seconds ? TimeSpan.FromSeconds(seconds) : null,
        IsOfSession = key.Session,
        Value = key.Value,
        Bytes = key.Key64,
    };
}
