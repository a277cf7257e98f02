using Keva.Client.Requests;
using Keva.Client.Watching;

namespace Keva.Client.Mirroring;

/// <summary>
/// Collects the last change of each key while a list is under way. A node keeps only its latest changes, so a watch that begins after a
/// long list may come too late.
/// </summary>
/// <param name="since">The revision at which the list has begun.</param>
/// <param name="maxBytes">The backlog stops at this size.</param>
internal sealed class ListBacklog(Requester requester, string prefix, long since, long maxBytes)
{
    /// <summary>Most lists end within this time, and need no further watch.</summary>
    private static readonly TimeSpan ShortList = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<string, KevaChange> latest = new(StringComparer.Ordinal);
    private long bytes;

    /// <summary>The backlog covers all changes up to this revision.</summary>
    public long Revision { get; private set; } = since;

    public IReadOnlyList<KevaChange> Changes => [.. latest.Values];

    /// <summary>Never throws. After an error, the mirror's own watch continues from <see cref="Revision"/>.</summary>
    public async Task CollectAsync(CancellationToken listEnded)
    {
        await Task.Delay(ShortList, requester.Clock, listEnded).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await WatchAsync(listEnded).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task WatchAsync(CancellationToken listEnded)
    {
        await using var watch = new ChangeReader(requester, prefix, Revision) { OnProgress = idle => Revision = idle.Revision!.Value };
        while (bytes <= maxBytes && !listEnded.IsCancellationRequested)
        {
            var changes = await watch.ReadAsync(listEnded).ConfigureAwait(false);
            foreach (var change in changes.Where(static change => !change.HasBinaryKey))
            {
                Add(change);
            }

            Revision = watch.Revision!.Value;
        }
    }

    private void Add(KevaChange change)
    {
        if (latest.TryGetValue(change.Key, out var earlier))
        {
            bytes -= PrefixCopy.SizeOf(earlier.Key, earlier.Value);
        }

        latest[change.Key] = change;
        bytes += PrefixCopy.SizeOf(change.Key, change.Value);
    }
}
