using Keva.Node.Gateway;
using Keva.Raft.Messages;

namespace Keva.Node.Contracts.Statistics;

/// <summary>Statistics of the gateway, readable from any thread. Those of group 0 count the failures of all Raft groups.</summary>
internal sealed class GatewayStatistics
{
    private readonly long[] failedWrites = new long[Enum.GetValues<KevaError>().Length];
    private readonly long[] failedReads = new long[Enum.GetValues<KevaError>().Length];
    private readonly long[] refusedProposals = new long[1 + (int)Enum.GetValues<ProposalRefusal>().Max()];
    private long pendingWrites;
    private long pendingReads;
    private long queuedBytes;
    private long received;

    /// <summary>How many messages the gateway has taken from its mailbox. Only the gateway sets this.</summary>
    internal long Received { get => Volatile.Read(ref received); set => Volatile.Write(ref received, value); }

    /// <summary>The number of writes that are waiting for their answer.</summary>
    public long PendingWrites => Volatile.Read(ref pendingWrites);

    /// <summary>The number of reads that are waiting for their answer.</summary>
    public long PendingReads => Volatile.Read(ref pendingReads);

    /// <summary>The size of the keys and values in the waiting writes, in bytes.</summary>
    public long QueuedBytes => Volatile.Read(ref queuedBytes);

    /// <summary>
    /// Reports how long a batch of reads has waited for its read index. A handler blocks the gateway actor, so it must be quick.
    /// </summary>
    public event Action<TimeSpan>? ReadIndexWaited;

    internal RoundStatistics Rounds { get; } = new();

    /// <summary>In the gateway of a space or part: the statistics of group 0, which also get this gateway's refusals and waits.</summary>
    internal GatewayStatistics? Total { get; set; }

    /// <summary>The number of writes that failed with this error.</summary>
    public long FailedWrites(KevaError error) => Volatile.Read(ref failedWrites[(int)error]);

    /// <summary>The number of reads that failed with this error.</summary>
    public long FailedReads(KevaError error) => Volatile.Read(ref failedReads[(int)error]);

    /// <summary>
    /// The number of proposals that a leader or this node has refused for <paramref name="reason"/>. Most refused proposals are retried.
    /// </summary>
    public long RefusedProposals(ProposalRefusal reason) => Volatile.Read(ref refusedProposals[(int)reason]);

    internal void WriteFailed(KevaError error) => Interlocked.Add(ref failedWrites[(int)error], 1);

    internal void ReadFailed(KevaError error) => Interlocked.Add(ref failedReads[(int)error], 1);

    internal void RecordReadIndex(TimeSpan wait) => (Total ?? this).ReadIndexWaited?.Invoke(wait);

    internal void ProposalsRefused(ProposalRefusal reason, int count)
    {
        // The reason comes from another node. That node may run a newer release, and send a reason that this release does not know.
        if ((int)reason < refusedProposals.Length)
        {
            Interlocked.Add(ref (Total ?? this).refusedProposals[(int)reason], count);
        }
    }

    internal void PublishPending(int writes, int reads, long bytes)
    {
        Volatile.Write(ref pendingWrites, writes);
        Volatile.Write(ref pendingReads, reads);
        Volatile.Write(ref queuedBytes, bytes);
    }
}
