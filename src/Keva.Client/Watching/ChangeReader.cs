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
    private readonly NodeEventStream<KeyMessage> events = new(requester, KevaJson.Default.KeyMessage);
    private readonly List<KevaChange> changes = [];

    /// <summary>The reader has returned all changes up to this revision; null until a watch from the present has begun.</summary>
    public long? Revision { get; private set; } = since;

    /// <inheritdoc cref="NodeEventStream{T}.HasLasted"/>
    public bool HasLasted => events.HasLasted;

    /// <summary>Called within <see cref="ReadAsync"/> before it waits for the node. The revision may rise without a change.</summary>
    public Action<ChangeReader>? OnProgress { get; init; }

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
                await events.OpenAsync(CreateRequest(), cancellation, ReportProgress).ConfigureAwait(false);
            }

            changes.Clear();
            while (await events.MoveNextAsync().ConfigureAwait(false))
            {
                var change = ToChange(events.Current);
                requester.Seen.Observe(change.Revision);
                UpdateRevision();
                var isLast = Revision >= change.Revision;
                changes.Add(isLast ? change with { IsLastOfRevision = true } : change);
                if (isLast)
                {
                    return changes;
                }
            }

            UpdateRevision();
        }
    }

    /// <summary>Continues with a new watch if the node has sent nothing for this time. Any thread may call this method.</summary>
    public void ReopenIfIdle(TimeSpan time) => events.EndIfIdle(time);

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
        item.Data.Revision)
    {
        HasBinaryKey = item.Data.Key64 is not null,
    };

    private NodeRequest CreateRequest()
    {
        var query = Revision is { } revision ? string.Create(CultureInfo.InvariantCulture, $"&since={revision}") : "";
        return new("watch", HttpMethod.Get, $"/v1/storage/watch?prefix={RequestText.EscapePart(prefix)}{query}");
    }

    private void ReportProgress()
    {
        UpdateRevision();
        OnProgress?.Invoke(this);
    }

    /// <summary>Notes up to where the node has sent all changes. The node sends that as an event id, even if no key has changed.</summary>
    private void UpdateRevision() =>
        Revision = long.TryParse(events.LastId, NumberStyles.None, CultureInfo.InvariantCulture, out var revision) ? revision : Revision;
}
