using System.Globalization;
using Keva.Node.Gateway;
using Keva.Node.Watching;

namespace Keva.Node.Contracts;

/// <summary>One Raft group's share of a <see cref="MergedWatch"/>.</summary>
/// <param name="group">The group's number in the cursor; 0 for the first watch.</param>
/// <param name="since">The last revision whose changes the client knows; null if it wants only new changes.</param>
internal sealed class GroupWatch(uint group, KeyWatch watch, long? since)
{
    public uint Group => group;

    public KeyWatch Watch => watch;

    /// <summary>The client has all changes up to this revision. The code that sends the changes advances it.</summary>
    public long Sent { get; set; } = since ?? watch.Missed.Revision;
}

/// <summary>
/// Follows a prefix through all Raft groups that have its keys. Each group's changes keep their order, and no other group interrupts a
/// revision. The watch ends when the watch of any group ends, for example because a space is created. The client then resumes with the
/// <see cref="Cursor"/>.
/// </summary>
/// <param name="watches">Group 0 comes first, so that the changes from before a space's creation precede those in the space.</param>
internal sealed class MergedWatch(IReadOnlyList<GroupWatch> watches) : IDisposable
{
    private readonly Task<bool>?[] waits = new Task<bool>?[watches.Count];
    private int watchesBegun;
    private int current;

    // The revision of the last change that was read from the current group.
    private long lastRead;

    public IReadOnlyList<GroupWatch> Watches => watches;

    public KevaFailure? Error => watches.Select(one => one.Watch.Error).FirstOrDefault(error => error is not null);

    /// <summary>The text that <see cref="WatchCursor.Parse"/> reads.</summary>
    public string Cursor => watches is [var only] ? TextOf(only) + TextAhead : string.Join(',', watches.Select(TextOf));

    /// <summary>For one watch of all groups that resumes from a cursor: the revision of each group in that cursor.</summary>
    public IReadOnlyDictionary<uint, long>? Ahead { get; init; }

    private string TextAhead => Ahead?.Values.Any(revision => revision > watches[0].Sent) == true
        ? string.Concat(Ahead.Select(group => string.Create(CultureInfo.InvariantCulture, $",{group.Key}:{group.Value}")))
        : "";

    private bool IsInRevision => lastRead > watches[current].Sent;

    public static MergedWatch FromWatch(KeyWatch watch, long? since) => new([new GroupWatch(0, watch, since)]);

    public static MergedWatch Refused(KevaFailure failure) => FromWatch(KeyWatch.Refused(failure), since: null);

    /// <summary>Returns the next changes, beginning with the missed changes of each group; null if none are ready.</summary>
    public (GroupWatch Part, KeyChanges Changes, bool WereMissed)? TryRead()
    {
        if (!IsInRevision && watchesBegun < watches.Count)
        {
            current = watchesBegun++;
            lastRead = 0;
            var missed = watches[current].Watch.Missed;
            watches[current].Watch.ClearMissed();
            return Take(missed, wereMissed: true);
        }

        // The watches take turns, so that a busy group delays no other.
        for (var left = IsInRevision ? 1 : watches.Count; left > 0; left--)
        {
            (current, lastRead) = IsInRevision ? (current, lastRead) : ((current + 1) % watches.Count, 0);
            var reader = watches[current].Watch.Changes;
            if (reader.TryRead(out var next))
            {
                return Take(next, wereMissed: false);
            }

            if (reader.Completion.IsCompleted)
            {
                break;
            }
        }

        return null;
    }

    /// <summary>Waits until <see cref="TryRead"/> may have something. Returns false if the watch has ended.</summary>
    public ValueTask<bool> WaitToReadAsync(CancellationToken cancellation)
    {
        var reader = watches[current].Watch.Changes;
        if (watches.Count == 1 || IsInRevision || reader.Completion.IsCompleted)
        {
            return reader.WaitToReadAsync(cancellation);
        }

        for (var i = 0; i < waits.Length; i++)
        {
            waits[i] = waits[i] is { IsCompleted: false } ? waits[i] : watches[i].Watch.Changes.WaitToReadAsync(cancellation).AsTask();
        }

        return new ValueTask<bool>(Task.WhenAny<bool>(waits!).Unwrap());
    }

    public void Dispose()
    {
        foreach (var one in watches)
        {
            one.Watch.Dispose();
        }
    }

    private static string TextOf(GroupWatch one) => one.Group == 0
        ? one.Sent.ToString(CultureInfo.InvariantCulture)
        : string.Create(CultureInfo.InvariantCulture, $"{one.Group}:{one.Sent}");

    private (GroupWatch, KeyChanges, bool) Take(KeyChanges changes, bool wereMissed)
    {
        lastRead = changes.Changes is [.., var last] ? last.Revision : lastRead;
        return (watches[current], changes, wereMissed);
    }
}
