using System.Globalization;
using System.Runtime.CompilerServices;
using Keva.Client.Json;

namespace Keva.Client.Requests;

/// <summary>The version to which a revert returns, and the key's present state.</summary>
/// <param name="Current">The revision of the present value; 0 if the key does not exist.</param>
/// <param name="Deletion">The revision at which the key was deleted, if it does not exist and that version is kept.</param>
internal sealed record RevertPlan(KevaVersion Target, long Current, long? Deletion)
{
    public bool Deletes => Target.Kind != KevaChangeKind.Set;

    /// <summary>Whether the key's last change has this revision. Null stands for any revision.</summary>
    public bool IsAt(long? revision) => revision is null || revision == Current || revision == Deletion;
}

/// <summary>Reads the versions of keys.</summary>
internal sealed class VersionRequests(Requester requester)
{
    public static string OfKey(string key) => "key=" + RequestText.EscapePart(key);

    public static string OfPrefix(string prefix) => "prefix=" + RequestText.EscapePart(prefix);

    /// <param name="query">From <see cref="OfKey"/> or <see cref="OfPrefix"/>, perhaps with further parameters.</param>
    public async IAsyncEnumerable<KevaVersion> ListAsync(string query, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var after = "";
        while (true)
        {
            var page = await ReadAsync(query + after, cancellation).ConfigureAwait(false);
            foreach (var version in page.Versions)
            {
                yield return ToPublic(version);
            }

            if (page.Next is null)
            {
                yield break;
            }

            after = "&after=" + RequestText.EscapePart(page.Next);
        }
    }

    /// <summary>The caller then sends an ordinary conditional write, which stays the same write however often it is retried.</summary>
    /// <param name="revision">Null for the previous version.</param>
    /// <exception cref="KevaException"><c>not_found</c>: the cluster has no such version, or lacks its value.</exception>
    public async Task<RevertPlan> PlanRevertAsync(string key, long? revision, CancellationToken cancellation)
    {
        var wanted = revision?.ToString(CultureInfo.InvariantCulture);
        var page = await ReadAsync($"{OfKey(key)}&revision={wanted ?? "previous"}", cancellation).ConfigureAwait(false);
        if (page.Versions is not [var target])
        {
            throw Missing(wanted is null ? "No earlier version of the key is kept" : $"The key has no version with revision {wanted}");
        }

        if (target is not { TooLarge: false })
        {
            throw Missing("The value of that version was too large to keep");
        }

        return new RevertPlan(ToPublic(target), page.Current, page.Deletion);

        static KevaException Missing(string reason) => new("not_found", reason + "; nothing was done.");
    }

    private static KevaVersion ToPublic(VersionMessage version)
    {
        var kind = version.Change switch
        {
            "set" => KevaChangeKind.Set,
            "expired" => KevaChangeKind.Expired,
            _ => KevaChangeKind.Deleted,
        };
        return new KevaVersion(kind, version.Key, version.Value, version.Revision)
        {
            Author = version.Author,
            Time = version.Time,
            IsTooLarge = version.TooLarge,
        };
    }

    private async Task<HistoryMessage> ReadAsync(string query, CancellationToken cancellation)
    {
        var request = new NodeRequest("history", HttpMethod.Get, "/v1/storage/history?" + query);
        var answer = await requester.AskAsync(request, cancellation).ConfigureAwait(false);
        return KevaJson.Read(answer.Body.Span, KevaJson.Default.HistoryMessage);
    }
}
