using System.Globalization;
using System.Net.ServerSentEvents;
using Keva.Client.Json;
using Keva.Client.Requests;

namespace Keva.Client.Watching;

/// <summary>
/// Reads changes of keys from one node at a time. It returns all changes of a revision together. So if a node fails, the next node
/// continues after the last complete revision.
/// </summary>
internal sealed class ChangeReader(Requester requester, string prefix, long? since) : IAsyncDisposable
{
    private readonly NodeEvents<KeyMessage> events = new(requester, KevaJson.Default.KeyMessage);
    private readonly List<KevaChange> changes = [];
    private long? known = since;

    /// <summary>Returns the next changes. All of them have the same revision.</summary>
    /// <exception cref="KevaException">
    /// No node answers, or the cluster no longer has all changes after the last revision that this reader knows (<c>compacted</c>).
    /// </exception>
    public async ValueTask<IReadOnlyList<KevaChange>> ReadAsync(CancellationToken cancellation)
    {
        while (true)
        {
            if (!events.IsOpen)
            {
                await events.OpenAsync(new NodeRequest("watch", HttpMethod.Get, PathFrom(known)), cancellation).ConfigureAwait(false);
            }

            changes.Clear();
            while (await events.MoveNextAsync().ConfigureAwait(false))
            {
                var change = ToChange(events.Current);
                Learn();
                var isLast = known >= change.Revision;
                changes.Add(isLast ? change with { IsLastOfRevision = true } : change);
                if (isLast)
                {
                    return changes;
                }
            }

            Learn();
        }
    }

    public ValueTask DisposeAsync() => events.DisposeAsync();

    private static KevaChange ToChange(SseItem<KeyMessage> item) => new(
        item.EventType switch
        {
            "set" => KevaChangeKind.Set,
            "delete" => KevaChangeKind.Deleted,
            "expire" => KevaChangeKind.Expired,
            _ => throw new KevaException(
                KevaException.NoAnswer,
                $"The node sent an event '{item.EventType}', which this client does not know. Use a newer version of the client."),
        },
        item.Data.Key,
        item.Data.Value,
        item.Data.Revision);

    /// <summary>
    /// Notes the revision up to which the node has sent all changes. The node reports that revision as an event id, even if no watched key
    /// has changed.
    /// </summary>
    private void Learn()
    {
        if (long.TryParse(events.LastId, NumberStyles.None, CultureInfo.InvariantCulture, out var told))
        {
            known = told;
        }
    }

    private string PathFrom(long? revision) =>
        "/v1/storage/watch?prefix=" + KevaText.EscapePart(prefix)
        + (revision is { } last ? string.Create(CultureInfo.InvariantCulture, $"&since={last}") : "");
}
