using Keva.Etcd.Wire;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Ranges;

namespace Keva.Etcd.Calls;

/// <summary>Decides which changes one watch reports, and in which messages.</summary>
/// <param name="since">The watch reports the changes after this revision.</param>
/// <param name="floor">The revision of the last compaction. As in etcd, its events have no previous records.</param>
internal sealed class WatchFilter(WatchCreation request, KeyInterval keys, long since, long floor)
{
    // Many clients accept at most 4 MiB in a message. A message ends at the first end of a revision after this size.
    private const long MessageBytes = 256 * 1024;

    private readonly bool wantsPuts = !request.Filters.Contains(WatchCreation.Types.Filter.Noput);
    private readonly bool wantsDeletes = !request.Filters.Contains(WatchCreation.Types.Filter.Nodelete);
    private readonly bool wantsPrevious = request.PrevKv;

    public long Since => since;

    public bool WantsProgress { get; } = request.ProgressNotify;

    /// <summary>The last revision of which the watch needs a previous record that the node does not know; 0 if there is none.</summary>
    public long LastIncompleteIn(KeyChanges batch) =>
        wantsPrevious ? batch.Changes.LastOrDefault(change => !change.KnowsPrevious && WantsPrevious(change) && Wants(change)).Revision : 0;

    /// <summary>Splits the batch into messages. The events are built only when the caller reads them.</summary>
    public IEnumerable<(IEnumerable<WatchEvent> Events, long Bytes)> MessagesOf(KeyChanges batch)
    {
        var changes = batch.Changes;
        var first = 0;
        var bytes = 0L;
        for (var end = 1; end <= changes.Count; end++)
        {
            var change = changes[end - 1];
            bytes += Wants(change) ? BytesOf(change.Record) + (WantsPrevious(change) ? BytesOf(change.Previous) : 0) : 0;
            if (end == changes.Count ? bytes > 0 : bytes >= MessageBytes && changes[end].Revision > change.Revision)
            {
                yield return (changes.Skip(first).Take(end - first).Where(Wants).Select(EventOf), bytes);
                first = end;
                bytes = 0;
            }
        }
    }

    private static long BytesOf(KeyValueRecord record) => record.IsNone ? 0 : RangeSelection.BytesPerRecord + record.ContentSize;

    private WatchEvent EventOf(KeyChange change) => AnswerMapper.EventOf(change, WantsPrevious(change));

    private bool WantsPrevious(KeyChange change) => wantsPrevious && change.Revision > floor;

    private bool Wants(KeyChange change) =>
        change.Revision > since && (change.Kind == KeyChangeKind.Set ? wantsPuts : wantsDeletes) && keys.Contains(change.Record.KeySpan);
}
