using System.Globalization;
using System.Net.ServerSentEvents;
using Keva.Client.Json;
using Keva.Client.Requests;

namespace Keva.Client.Watching;

/// <summary>
/// Reads changes of keys from one node at a time. It returns all changes of a revision together. So if a node fails, the next node
/// continues after the last complete revision.
/// </summary>
internal sealed class ChangeReader(Requester requester, string prefix, string? since) : IAsyncDisposable
{
    private readonly NodeEventStream<KeyMessage> events = new(requester, KevaJson.Default.KeyMessage);
    private readonly List<KevaChange> changes = [];
    private string? cursor = since;

    /// <summary>The reader has returned all changes up to this cursor.</summary>
    public string? Cursor => cursor;

    /// <inheritdoc cref="NodeEventStream{T}.HasLasted"/>
    public bool HasLasted => events.HasLasted;

    /// <summary>Called within <see cref="ReadAsync"/> before it waits for the node. The cursor may have moved without a change.</summary>
    public Action<ChangeReader>? OnProgress { get; init; }

    /// <summary>Returns null if the cursor has a revision for each Raft group.</summary>
    public static long? RevisionOf(string? cursor) =>
        long.TryParse(cursor, NumberStyles.None, CultureInfo.InvariantCulture, out var revision) ? revision : null;

    /// <summary>Begins a watch only to learn where it begins.</summary>
    public static async Task<string> GetCursorAsync(Requester requester, string prefix, CancellationToken cancellation)
    {
        using var response = await requester.OpenAsync(RequestFor(prefix, cursor: null), cancellation).ConfigureAwait(false);
        return response.Headers.TryGetValues("Keva-Cursor", out var values)
            ? values.First()
            : throw new KevaException("upgrade_needed", "The node runs a release that has no cursors. Upgrade the node.");
    }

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
                await events.OpenAsync(RequestFor(prefix, cursor), cancellation, ReportProgress).ConfigureAwait(false);
            }

            changes.Clear();
            while (await events.MoveNextAsync().ConfigureAwait(false))
            {
                var change = ToChange(events.Current);
                requester.Seen.Observe(change.Revision);
                UpdateCursor();
                var isLast = ParseRevision(cursor, events.Current.Data.Group) >= change.Revision;
                changes.Add(isLast ? change with { IsLastOfRevision = true } : change);
                if (isLast)
                {
                    return changes;
                }
            }

            UpdateCursor();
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

    private static NodeRequest RequestFor(string prefix, string? cursor)
    {
        var since = cursor is null ? "" : "&since=" + RequestText.EscapePart(cursor);
        return new("watch", HttpMethod.Get, $"/v1/storage/watch?prefix={RequestText.EscapePart(prefix)}{since}")
        {
            FollowsAllGroups = true,
        };
    }

    /// <summary>Finds a group's revision in a cursor such as <c>12</c> or <c>12,3:40,5:41</c>. The first revision is of group 0.</summary>
    private static long? ParseRevision(ReadOnlySpan<char> cursor, uint group)
    {
        var label = group == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $",{group}:");
        var rest = cursor.IndexOf(label, StringComparison.Ordinal) is >= 0 and var at ? cursor[(at + label.Length)..] : [];
        var digits = rest.IndexOf(',') is >= 0 and var end ? rest[..end] : rest;
        return long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var revision) ? revision : null;
    }

    private void ReportProgress()
    {
        UpdateCursor();
        OnProgress?.Invoke(this);
    }

    /// <summary>Notes up to where the node has sent all changes. The node sends that as an event id, even if no key has changed.</summary>
    private void UpdateCursor() => cursor = ParseRevision(events.LastId, group: 0) is null ? cursor : events.LastId;
}
