using System.Globalization;
using Keva.Node.Watching;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>
/// Gives the events of a watch their ids, and skips the changes that the client has. The last event of a revision always has an id. Most
/// clients hold the earlier events back until then. An <c>EventSource</c> cannot do that, so it gets a <see cref="ResumePoint"/> with
/// every event.
/// </summary>
internal sealed class WatchEventIds(ResumePoint start, bool isEventSource)
{
    private readonly bool hasIdInEveryEvent = isEventSource || start.Count > 0;

    // Of the revision after Sent: how many changes the client has, and how many this watch has sent or skipped.
    private int known = start.Count;
    private int passed;

    /// <summary>The client has all changes up to this revision.</summary>
    public long Sent { get; private set; } = start.Revision;

    /// <summary>The id with which the client would resume now.</summary>
    public string Current =>
        known == 0 ? Sent.ToString(CultureInfo.InvariantCulture) : string.Create(CultureInfo.InvariantCulture, $"{Sent}.{known}");

    /// <summary>Notes that the client has all changes up to this revision.</summary>
    public void AdvanceTo(long revision)
    {
        if (revision > Sent)
        {
            Sent = revision;
            known = 0;
            passed = 0;
        }
    }

    /// <summary>Whether the client gets all these changes, with the same ids as a client that is no <c>EventSource</c>.</summary>
    public bool AreUsual(KeyChanges batch)
    {
        if (!hasIdInEveryEvent)
        {
            return true;
        }

        for (var i = 0; i < batch.Changes.Count; i++)
        {
            if (!IsLastOfRevision(batch, i))
            {
                return false;
            }
        }

        return known == 0;
    }

    /// <summary>Passes the change at this index. Returns false if the client has the change already.</summary>
    /// <param name="id">The id of the change's event; null for none.</param>
    public bool TryPass(KeyChanges batch, int index, out string? id)
    {
        id = null;
        var revision = batch.Changes[index].Revision;

        // This node may lag behind the node that served the client's previous watch.
        if (revision <= Sent)
        {
            return false;
        }

        if (IsLastOfRevision(batch, index))
        {
            AdvanceTo(revision);
            id = Current;
            return true;
        }

        if (!hasIdInEveryEvent)
        {
            return true;
        }

        AdvanceTo(revision - 1);
        passed++;
        if (passed <= known)
        {
            return false;
        }

        known = passed;
        id = Current;
        return true;
    }

    private static bool IsLastOfRevision(KeyChanges batch, int index)
    {
        var (changes, completeRevision) = batch;
        var revision = changes[index].Revision;
        return revision <= completeRevision && (index + 1 == changes.Count || changes[index + 1].Revision > revision);
    }
}
