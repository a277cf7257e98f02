using Keva.Raft;
using Keva.Store;

namespace Keva.Node.Group.Capacity;

/// <summary>Asks the store by how much each of these commands would raise the usage. The answer is <see cref="WritesMeasured"/>.</summary>
internal sealed record MeasureWrites(IReadOnlyList<ReadOnlyMemory<byte>> Payloads);

/// <param name="Growths">In the order of the payloads.</param>
/// <param name="AppliedIndex">The last entry in the measured state.</param>
internal sealed record WritesMeasured(Growth[] Growths, LogIndex AppliedIndex);

/// <summary>Asks the store which keys to evict to free this many bytes. The answer is <see cref="VictimsFound"/>.</summary>
/// <param name="Quota">The quota whose keys to evict; null to make room in the whole store.</param>
internal sealed record FindVictims(long Bytes, int? Quota = null);

/// <param name="Payloads">The commands that delete the keys. Empty if no key may be evicted.</param>
internal sealed record VictimsFound(IReadOnlyList<byte[]> Payloads, int? Quota = null);
