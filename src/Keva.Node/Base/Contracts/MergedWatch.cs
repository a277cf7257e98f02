using System.Globalization;
using Keva.Node.Gateway;
using Keva.Node.Watching;

namespace Keva.Node.Base.Contracts;

/// <summary>One Raft group's part of a <see cref="MergedWatch"/>.</summary>
/// <param name="group">The group's number in the cursor; 0 for the first part.</param>
/// <param name="since">The last revision whose changes the client knows; null if it wants only new changes.</param>
internal sealed class WatchPart(uint group, KeyWatch watch, long? since)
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
/// <param name="parts">Group 0 comes first, so that the changes from before a space's creation precede those in the space.</param>
internal sealed class MergedWatch(IReadOnlyList<WatchPart> parts) : IDisposable
{
    private readonly Task<bool>?[] waits = new Task<bool>?[parts.Count];
    private int partsBegun;
    private int current;

    // The revision of the last change that was read from the current part.
    private long begun;

    public IReadOnlyList<WatchPart> Parts => parts;

    public KevaFailure? Error => parts.Select(part => part.Watch.Error).FirstOrDefault(error => error is not null);

    /// <summary>The text that <see cref="WatchCursor.Parse"/> reads.</summary>
    public string Cursor => parts is [var only] ? TextOf(only) : string.Join(',', parts.Select(TextOf));

    private bool IsInRevision => begun > parts[current].Sent;

    public static MergedWatch Of(KeyWatch watch, long? since) => new([new WatchPart(0, watch, since)]);

    public static MergedWatch Refused(KevaFailure failure) => Of(KeyWatch.Refused(failure), since: null);

    /// <summary>Returns the next changes, beginning with each part's missed ones; null if none are ready.</summary>
    public (WatchPart Part, KeyChanges Changes, bool WereMissed)? TryRead()
    {
        if (!IsInRevision && partsBegun < parts.Count)
        {
            current = partsBegun++;
            begun = 0;
            var missed = parts[current].Watch.Missed;
            parts[current].Watch.ForgetMissed();
            return Take(missed, wereMissed: true);
        }

        // The parts take turns, so that a busy group delays no other.
        for (var left = IsInRevision ? 1 : parts.Count; left > 0; left--)
        {
            (current, begun) = IsInRevision ? (current, begun) : ((current + 1) % parts.Count, 0);
            var reader = parts[current].Watch.Changes;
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
        var reader = parts[current].Watch.Changes;
        if (parts.Count == 1 || IsInRevision || reader.Completion.IsCompleted)
        {
            return reader.WaitToReadAsync(cancellation);
        }

        for (var i = 0; i < waits.Length; i++)
        {
            waits[i] = waits[i] is { IsCompleted: false } ? waits[i] : parts[i].Watch.Changes.WaitToReadAsync(cancellation).AsTask();
        }

        return new ValueTask<bool>(Task.WhenAny<bool>(waits!).Unwrap());
    }

    public void Dispose()
    {
        foreach (var part in parts)
        {
            part.Watch.Dispose();
        }
    }

    private static string TextOf(WatchPart part) => part.Group == 0
        ? part.Sent.ToString(CultureInfo.InvariantCulture)
        : string.Create(CultureInfo.InvariantCulture, $"{part.Group}:{part.Sent}");

    private (WatchPart, KeyChanges, bool) Take(KeyChanges changes, bool wereMissed)
    {
        begun = changes.Changes is [.., var last] ? last.Revision : begun;
        return (parts[current], changes, wereMissed);
    }
}
