using Keva.Node.Group.Watching;
using Keva.Store;

namespace Keva.Node.Group.State;

/// <summary>Reads single keys as they were at a recent revision.</summary>
internal static class HistoricalReads
{
    /// <summary>Replaces present records with earlier ones. Returns the positions of the keys whose past is unknown.</summary>
    /// <param name="revisions">The revision for each key; 0 for the present.</param>
    public static HashSet<int> Rewind(
        IReadOnlyList<ReadOnlyMemory<byte>> keys, IReadOnlyList<long> revisions, KeyValueRecord[] records, KeyHistory history)
    {
        var unknown = new HashSet<int>();
        for (var i = 0; i < keys.Count; i++)
        {
            if (revisions[i] > 0 && !TryRewind(keys[i], revisions[i], history, ref records[i]))
            {
                unknown.Add(i);
            }
        }

        return unknown;
    }

    private static bool TryRewind(ReadOnlyMemory<byte> key, long revision, KeyHistory history, ref KeyValueRecord record)
    {
        if (revision > history.Revision || history.Since(revision, key) is not { } changes)
        {
            return false;
        }

        var first = changes.FirstOrDefault(change => change.Record.Key.Length == key.Length);
        record = first.Record.IsNone ? record : first.Previous;
        return first.Record.IsNone || first.KnowsPrevious;
    }
}
