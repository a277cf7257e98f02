using System.Collections.Concurrent;
using Keva.Node.Watching;

namespace Keva.Node.Routing.Legacy;

/// <summary>Asks a node how many of its watches a space with this prefix would end. The answer is a <see cref="WatchCount"/>.</summary>
internal sealed record CountWatches(ReadOnlyMemory<byte> Prefix);

/// <param name="Count">0 if the node did not answer.</param>
internal sealed record WatchCount(int Count);

/// <summary>This node's watches in group 0 whose clients cannot follow several Raft groups. Any thread may use this class.</summary>
internal sealed class OneGroupWatches
{
    private readonly ConcurrentDictionary<KeyWatch, ReadOnlyMemory<byte>> open = new();

    /// <summary>Counts the watch until it is disposed of.</summary>
    public void Add(ReadOnlyMemory<byte> prefix, KeyWatch watch)
    {
        open[watch] = prefix;
        watch.OnDispose(() => open.TryRemove(watch, out _));
    }

    /// <summary>How many watches cover both keys of this space and other keys.</summary>
    public int CountAbove(ReadOnlyMemory<byte> space) => open.Count(watch =>
        !watch.Key.Changes.Completion.IsCompleted && watch.Value.Length < space.Length && space.Span.StartsWith(watch.Value.Span));
}
