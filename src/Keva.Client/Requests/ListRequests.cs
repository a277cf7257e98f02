using System.Globalization;
using System.Text;
using Keva.Client.Json;

namespace Keva.Client.Requests;

/// <summary>Reads pages of keys.</summary>
internal static class ListRequests
{
    public static async Task<KevaPage> ReadAsync(Requester requester, KevaRange range, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(range);
        var request = new NodeRequest("list", HttpMethod.Get, PathOf(range)) { Prefix = range.Prefix };
        var answer = await requester.AskAsync(request, cancellation).ConfigureAwait(false);
        var page = KevaJson.Read(answer.Body.Span, KevaJson.Default.PageMessage);
        return new KevaPage([.. page.Keys.Select(ToKey)], page.Prefixes ?? [], page.Next, page.Revision)
        {
            NextBytes = page.Next64,
            Skipped = page.Skipped,
            Count = page.Count,
        };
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
