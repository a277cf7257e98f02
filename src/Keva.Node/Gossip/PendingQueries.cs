using System.Threading.Channels;
using Keva.Serf;

namespace Keva.Node.Gossip;

/// <summary>The queries that operators have started on this node and that are still waiting for answers.</summary>
internal sealed class PendingQueries
{
    private const int MaxCount = 256;
    private readonly Dictionary<QueryId, ChannelWriter<QueryProgress>> open = [];

    public bool HasCapacity => open.Count < MaxCount;

    public void Add(QueryId id, ChannelWriter<QueryProgress> progress) => open.Add(id, progress);

    /// <summary>
    /// Writes an answer to the query's channel. If the channel refuses the answer, nobody is reading any more, so the query is dropped.
    /// </summary>
    public void Report(QueryId id, QueryProgress progress)
    {
        if (open.TryGetValue(id, out var writer) && (!writer.TryWrite(progress) || progress is QueryEnded))
        {
            open.Remove(id);
            writer.TryComplete();
        }
    }

    public void Complete()
    {
        foreach (var writer in open.Values)
        {
            writer.TryComplete();
        }

        open.Clear();
    }
}
