using System.Collections.Immutable;
using Keva.Store;

namespace Keva.Node.Group.Capacity;

/// <summary>Visits the keys that may be evicted, a slice at a time. Keys of a session are never among them.</summary>
internal sealed class EvictableScan(ImmutableArray<byte[]> prefixes)
{
    private const int RecordsPerSlice = 10_000;

    private int prefix;
    private byte[]? resumeAt;

    /// <summary>Visits the next slice. Returns true if that was the last one; the next call then begins a new scan.</summary>
    public bool TryFinish(StateMachine state, Action<KeyValueRecord> visit)
    {
        for (var left = RecordsPerSlice; prefix < prefixes.Length; prefix++, resumeAt = null)
        {
            foreach (var record in state.From(resumeAt ?? prefixes[prefix]))
            {
                if (!record.Key.Span.StartsWith(prefixes[prefix]))
                {
                    break;
                }

                if (left-- == 0)
                {
                    resumeAt = record.Key.ToArray();
                    return false;
                }

                if (record.Lifetime.Session == UInt128.Zero)
                {
                    visit(record);
                }
            }
        }

        prefix = 0;
        return true;
    }
}
