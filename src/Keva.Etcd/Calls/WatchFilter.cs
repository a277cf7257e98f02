using Keva.Etcd.Wire;
using Keva.Node.Contracts;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Ranges;

namespace Keva.Etcd.Calls;

/// <summary>The changes of a batch from which a watch builds one message.</summary>
/// <param name="End">The index after the last change.</param>
/// <param name="Bytes">The size of the events; 0 if the watch wants none of these changes.</param>
/// <param name="Format">Null unless the message has the whole batch, so that other watches can use the same bytes.</param>
internal readonly record struct WatchMessage(int First, int End, long Bytes, EventFormat? Format);

/// <summary>Decides which changes one watch reports, and in which messages.</summary>
/// <param name="since">The watch reports the changes after this revision.</param>
/// <param name="floor">The revision of the last compaction. As in etcd, its events have no previous records.</param>
internal sealed class WatchFilter(WatchCreation request, KeyInterval keys, long since, long floor)
{
    // Many clients accept at most 4 MiB in a message. A message ends at the first end of a revision after this size.
    private const long MessageBytes = 256 * 1024;

    // A longer message consists mostly of values. Encoding them is only a copy, so a shared copy would save nothing.
    private const long MaxSharedBytes = 64 * 1024;

    private readonly bool wantsPuts = !request.Filters.Contains(WatchCreation.Types.Filter.Noput);
    private readonly bool wantsDeletes = !request.Filters.Contains(WatchCreation.Types.Filter.Nodelete);
    private readonly bool wantsPrevious = request.PrevKv;

    public long Since => since;

    public bool WantsProgress { get; } = request.ProgressNotify;

    /// <summary>The last revision of which the watch needs a previous record that the node does not know; 0 if there is none.</summary>
    public long LastIncompleteIn(KeyChanges batch) =>
        wantsPrevious ? batch.Changes.LastOrDefault(change => !change.KnowsPrevious && WantsPrevious(change) && Wants(change)).Revision : 0;

    /// <summary>Returns the message that begins with the change at this index.</summary>
    public WatchMessage MessageAt(IReadOnlyList<KeyChange> changes, int first)
    {
        var end = first;
        var bytes = 0L;
        var whole = 0;
        for (; end < changes.Count && (bytes < MessageBytes || changes[end].Revision == changes[end - 1].Revision); end++)
        {
            var change = changes[end];
            if (Wants(change))
            {
                bytes += BytesOf(change.Record) + (WantsPrevious(change) ? BytesOf(change.Previous) : 0);
                whole += WantsPrevious(change) == wantsPrevious ? 1 : 0;
            }
        }

        var format = wantsPrevious ? EventFormat.GrpcWithPrevious : EventFormat.Grpc;
        return new WatchMessage(first, end, bytes, whole == changes.Count && bytes <= MaxSharedBytes ? format : null);
    }

    public IEnumerable<WatchEvent> EventsOf(KeyChanges batch, WatchMessage message) =>
        batch.Changes.Take(message.First..message.End).Where(Wants).Select(EventOf);

    private static long BytesOf(KeyValueRecord record) => record.IsNone ? 0 : RangeSelection.BytesPerRecord + record.ContentSize;

    private WatchEvent EventOf(KeyChange change) => AnswerMapper.EventOf(change, WantsPrevious(change));

    private bool WantsPrevious(KeyChange change) => wantsPrevious && change.Revision > floor;

    private bool Wants(KeyChange change) =>
        change.Revision > since && (change.Kind == KeyChangeKind.Set ? wantsPuts : wantsDeletes) && keys.Contains(change.Record.KeySpan);
}
