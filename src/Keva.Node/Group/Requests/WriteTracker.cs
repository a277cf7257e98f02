using System.Diagnostics;
using System.Runtime.InteropServices;
using Keva.Node.Base.Tracing;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Group.Requests;

/// <summary>
/// Keeps track of the writes of this node's clients, from arrival to answer. A write is proposed for one term. If an entry of a later term
/// is applied before the proposal, the proposal will never be applied (RaftDriver.Propose). The write is then proposed again, and still
/// takes effect only once. A write is also proposed again if the leader confirms that the write never arrived (RaftDriver.RequestBarrier).
/// So a change of leader or a broken connection only delays the answer. The client gets <see cref="KevaError.OutcomeUnknown"/> only if the
/// request times out while it is still unknown whether the write has happened.
/// </summary>
/// <typeparam name="TClient">Identifies the client that gets the answer.</typeparam>
/// <param name="options">Limits and timeouts.</param>
/// <param name="traces">The writes that are being traced; null to trace no writes.</param>
internal sealed class WriteTracker<TClient>(GatewayOptions options, TracedWrites? traces = null)
    where TClient : notnull
{
    // If a write has no result after this time, its message may be lost, so ask the leader whether the write arrived. The leader usually
    // answers within a few milliseconds, and asking costs next to nothing.
    private static readonly TimeSpan MaxSilence = TimeSpan.FromMilliseconds(100);

    // A waiting write takes about this much memory, even if it has no content.
    private const int BytesPerWrite = 512;
    private const int MinPendingLimit = 32_768;
    private const int MinProposedToGather = 8;

    private readonly WritePacer pacer = new(options.MaxWait);
    private readonly long maxPending = Math.Max(MinPendingLimit, options.MaxQueuedBytes / BytesPerWrite);
    private readonly SortedDictionary<ulong, PendingWrite> pending = [];
    private readonly List<PendingWrite> unsent = [];
    private Leadership leadership;
    private bool isLeader;
    private bool isClosing;
    private EntryId applied;
    private BarrierSet? barrier;
    private ulong lastSequence;

    public bool IsEmpty => pending.Count == 0;

    /// <summary>The number of writes that are waiting for their answer.</summary>
    public int Count => pending.Count;

    /// <summary>Whether <see cref="TakeProposals"/> has something to return.</summary>
    public bool HasUnsent => (unsent.Count > 0 || pacer.HasDue) && !leadership.Leader.IsNone;

    /// <summary>
    /// Whether the unsent writes should wait briefly for more. A small batch costs each node nearly as much as a large one. While many more
    /// writes are on their way already, the disks are busy anyway.
    /// </summary>
    public bool ShouldGather =>
        HasUnsent && pacer.Count == 0 && pending.Count - unsent.Count is >= MinProposedToGather and var others && unsent.Count < others;

    public long QueuedBytes { get; private set; }

    /// <summary>Adds a write. If the write is refused at once, returns the answer; otherwise null.</summary>
    public WriteOutcome? Add(ClientWrite write, TClient client, TimeSpan now)
    {
        var bytes = write.Command.ContentBytes;
        var mayWait = Shedding.Concerns(write.Command);
        if (IsFull(bytes, mayWait))
        {
            return WriteOutcome.Failed(Shedding.Overloaded);
        }

        if (MustRedirect(write.Routing) || HasTermEnded(write.OnlyInTerm))
        {
            return NotLeader();
        }

        var origin = new ProposalOrigin(options.Session, ++lastSequence);
        var command = WithBriefRecord(write.Command);
        var payload = Encode(write, command, origin);
        var entry = new PendingWrite(bytes, mayWait ? bytes + BytesPerWrite : 0, write.Routing, client, now, write.Trace)
        {
            OnlyInTerm = write.OnlyInTerm,
            Patience = write.Patience,
        };
        Track(entry, origin, payload);
        if (pacer.Add(entry, now))
        {
            unsent.Add(entry);
        }

        QueuedBytes += bytes;
        return null;
    }

    /// <summary>
    /// This node has learned of a new term or a new leader. If another node leads, refuses those waiting writes that must not be forwarded
    /// to the leader. Writes that the former leader refused are now proposed to the new one.
    /// </summary>
    public List<(TClient Client, WriteOutcome Outcome)> OnLeadership(Leadership current, bool isSelf)
    {
        var answers = new List<(TClient Client, WriteOutcome Outcome)>();
        leadership = current;
        isLeader = isSelf;
        if (!current.Leader.IsNone)
        {
            ReproposeRefused();
        }

        var paced = pending.Values.Where(write => write.Place is not null);
        var misplaced = unsent.Concat(paced)
            .Where(write => MustRedirect(write.Routing) || HasTermEnded(write.OnlyInTerm))
            .ToArray();
        foreach (var write in misplaced)
        {
            unsent.Remove(write);
            answers.Add(Finish(write, NotLeader()));
        }

        return answers;
    }

    /// <summary>Returns what to propose now, and for which term; null if there is nothing to propose, or no leader.</summary>
    public (Term Term, IReadOnlyList<Proposal> Proposals)? TakeProposals(TimeSpan now)
    {
        AdmitPaced(now);
        if (unsent.Count == 0 || leadership.Leader.IsNone)
        {
            return null;
        }

        var proposals = new Proposal[unsent.Count];
        for (var i = 0; i < proposals.Length; i++)
        {
            var write = unsent[i];
            if (write.LastTerm == leadership.Term)
            {
                AssignNewOrigin(write);
            }

            write.LastTerm = leadership.Term;
            write.ProposedFor = leadership.Term;
            write.LastActivity = now;
            proposals[i] = new Proposal(new ProposalId(options.Session, write.Sequence), write.Payload);
        }

        unsent.Clear();
        return (leadership.Term, proposals);
    }

    /// <summary>
    /// Finds the writes that were sent to the leader long ago and may be lost. Returns the last of them, so that the caller can ask the
    /// leader about it. The leader answers with a log index after which neither that write nor any earlier one will appear. Returns null if
    /// no write is overdue, or if this node has not yet applied the log up to the index in the leader's previous answer.
    /// </summary>
    public (Term Term, ProposalId Last)? TakeOverdue(TimeSpan now)
    {
        if (isLeader || leadership.Leader.IsNone || barrier?.ProposedFor == leadership.Term)
        {
            return null;
        }

        PendingWrite? last = null;
        foreach (var write in pending.Values.Where(write => write.ProposedFor == leadership.Term && now - write.LastActivity >= MaxSilence))
        {
            write.LastActivity = now;
            last = write;
        }

        return last is null ? null : (leadership.Term, new ProposalId(options.Session, last.Sequence));
    }

    /// <summary>The leader has answered the question about the write that <see cref="TakeOverdue"/> returned.</summary>
    public List<(TClient Client, WriteOutcome Outcome)> OnBarrierSet(BarrierSet message)
    {
        var answers = new List<(TClient Client, WriteOutcome Outcome)>();

        // This node may have requested the barrier before a restart. Such a barrier says nothing about the writes of this process, because
        // each process numbers its writes from 1 again.
        if (message.Last.Session == options.Session)
        {
            barrier = message;
            ReproposeLost(answers);
        }

        return answers;
    }

    /// <summary>
    /// These writes were proposed for the given term, were refused, and will never be applied. If the reason is temporary, they are
    /// proposed again later.
    /// </summary>
    /// <param name="explained">The error, if the leader has said which node or which quota is full.</param>
    public List<(TClient Client, WriteOutcome Outcome)> OnRefused(
        Term proposedFor, IReadOnlyList<ProposalId> proposals, ProposalRefusal reason, KevaFailure? explained = null)
    {
        var answers = new List<(TClient Client, WriteOutcome Outcome)>();
        foreach (var id in proposals)
        {
            if (id.Session != options.Session || !pending.TryGetValue(id.Sequence, out var write) || write.ProposedFor != proposedFor)
            {
                continue;
            }

            if (RetryRules.ByGateway(reason))
            {
                Repropose(write, atOnce: false, answers);
                continue;
            }

            answers.Add(Finish(write, reason switch
            {
                ProposalRefusal.Busy or ProposalRefusal.StoreFull when explained is not null => WriteOutcome.Failed(explained),
                ProposalRefusal.Busy => Failed(KevaError.Busy, "the leader has too many writes under way; try again in a moment"),
                ProposalRefusal.DiskFull =>
                    Failed(KevaError.DiskFull, "the disks of too many voters are full or hang; see keva cluster status"),
                _ => WriteOutcome.Failed(StoreFullErrors.OnUnknownNode),
            }));
        }

        return answers;
    }

    /// <summary>
    /// All entries up to <paramref name="last"/> are applied. <paramref name="own"/> contains the results of this node's writes.
    /// </summary>
    public List<(TClient Client, WriteOutcome Outcome)> OnApplied(EntryId last, IReadOnlyList<ApplyResult> own, TimeSpan now)
    {
        var answers = new List<(TClient Client, WriteOutcome Outcome)>(own.Count);
        foreach (var result in own)
        {
            if (pending.TryGetValue(result.Origin.Sequence, out var write))
            {
                Invariant.Check(write.ProposedFor is not null, "only what was proposed is applied");
                pacer.OnApplied(write, now);
                answers.Add(Finish(
                    write,
                    new WriteOutcome(
                        TransactionRefusals.FailureOfCommand(result),
                        result.Revision,
                        result.Existed,
                        result.Previous)
                    {
                        Transaction = result.Transaction,
                    }));
            }
        }

        var isNewTerm = last.Term > applied.Term;
        applied = last;
        if (isNewTerm)
        {
            foreach (var write in pending.Values.Where(write => write.ProposedFor is { } term && term < last.Term).ToArray())
            {
                Repropose(write, atOnce: true, answers);
            }
        }

        ReproposeLost(answers);
        return answers;
    }

    /// <summary>
    /// A snapshot has replaced the state. This node never applies the log entries that the snapshot covers. They may include writes that
    /// this node proposed, so the outcome of these writes is unknown. The exception is a write that was proposed for a later term than the
    /// term of the snapshot's last entry: the snapshot cannot contain that write.
    /// </summary>
    public List<(TClient Client, WriteOutcome Outcome)> OnStateReplaced(EntryId last)
    {
        var answers = new List<(TClient Client, WriteOutcome Outcome)>();
        applied = last;
        foreach (var write in pending.Values.Where(write => write.ProposedFor is { } term && term <= last.Term).ToArray())
        {
            answers.Add(Finish(
                write,
                Failed(KevaError.OutcomeUnknown, "this node fell behind while the write was under way: it may or may not have happened")));
        }

        return answers;
    }

    /// <summary>Answers the writes that have waited too long, and retries the writes that were refused.</summary>
    public List<(TClient Client, WriteOutcome Outcome)> OnTick(TimeSpan now)
    {
        var answers = new List<(TClient Client, WriteOutcome Outcome)>();
        foreach (var write in pending.Values.ToArray())
        {
            if (write.ProposedFor is not null)
            {
                if (now - write.Arrived >= options.RequestTimeout)
                {
                    answers.Add(
                        Finish(write, Failed(KevaError.OutcomeUnknown, "no answer came in time: the write may or may not have happened")));
                }

                continue;
            }

            if (write.Place is not null && write.Patience.Gone.IsCancellationRequested)
            {
                pacer.OnAbandoned();
                answers.Add(Finish(write, WriteOutcome.Failed(Shedding.Overloaded)));
                continue;
            }

            if (write.Place is not null && !leadership.Leader.IsNone)
            {
                if (HasWaitedEnough(write, now - write.Arrived))
                {
                    answers.Add(Finish(write, WriteOutcome.Failed(Shedding.Overloaded)));
                }

                continue;
            }

            // A write that was proposed and then refused has in effect been waiting for a leader all along. So measure the wait from the
            // write's arrival.
            if (now - write.Arrived >= options.LeaderWait)
            {
                unsent.Remove(write);
                answers.Add(Finish(write, Failed(KevaError.NoLeader, "no leader was found in time; nothing was written")));
            }
        }

        ReproposeRefused();
        return answers;
    }

    /// <summary>
    /// The node is stopping, so it proposes no more writes. A write that is already proposed is answered when its outcome is known.
    /// </summary>
    public List<(TClient Client, WriteOutcome Outcome)> OnClosing()
    {
        isClosing = true;
        return RefuseUnproposed(Stopping().Error!);
    }

    public List<(TClient Client, WriteOutcome Outcome)> RefuseUnproposed(KevaFailure failure)
    {
        var answers = new List<(TClient Client, WriteOutcome Outcome)>();
        foreach (var write in pending.Values.Where(write => write.ProposedFor is null).ToArray())
        {
            unsent.Remove(write);
            answers.Add(Finish(write, WriteOutcome.Failed(failure)));
        }

        return answers;
    }

    private static ICommand WithBriefRecord(ICommand command) =>
        command is Transaction { IdempotencyKey.IsEmpty: false } transaction ? transaction with { IsKeptInBrief = true } : command;

    /// <summary>Each entry names the rules by which it is applied, because a replay must apply old entries by their old rules.</summary>
    private static ReadOnlyMemory<byte> Encode(ClientWrite write, ICommand command, ProposalOrigin origin)
    {
        var payload = write.Encoded.IsEmpty || !ReferenceEquals(command, write.Command) ? command.Encode(origin) : write.Encoded;
        CommandCodec.WriteOrigin(payload.Span, origin);
        CommandCodec.UseFastHash(payload.Span);
        CommandCodec.DropRepeatsFirst(payload.Span);
        return payload;
    }

    /// <summary>Writes that must not wait have a reserve, which the other writes cannot use up.</summary>
    private bool IsFull(long bytes, bool mayWait)
    {
        var reserveBytes = mayWait ? 0 : options.MaxQueuedBytes / 16;
        var reserveCount = mayWait ? 0 : maxPending / 16;
        return (QueuedBytes > 0 && QueuedBytes + bytes > options.MaxQueuedBytesFor(bytes) + reserveBytes)
            || pending.Count >= maxPending + reserveCount;
    }

    /// <summary>In a slow group, a write waits for up to three times its patience, so that the writes in flight can end.</summary>
    private bool HasWaitedEnough(PendingWrite write, TimeSpan waited) =>
        waited >= options.MaxWait || waited >= 3 * write.Patience.MaxWait || (waited >= write.Patience.MaxWait && waited >= pacer.Interval);

    private bool MustRedirect(WriteRouting routing) =>
        routing == WriteRouting.LeaderOnly && !leadership.Leader.IsNone && !isLeader;

    private bool HasTermEnded(Term? onlyInTerm) => onlyInTerm is { } term && !(isLeader && leadership.Term == term);

    private void AdmitPaced(TimeSpan now)
    {
        pacer.Advance(now);
        while (pacer.HasDue)
        {
            var write = (PendingWrite)pacer.Take(now);

            // Later writes have overtaken this one. After a barrier for one of them, the leader would drop a lower number.
            Untrack(write);
            var origin = new ProposalOrigin(options.Session, ++lastSequence);
            CommandCodec.WriteOrigin(MemoryMarshal.AsMemory(write.Payload).Span, origin);
            Track(write, origin, write.Payload);
            unsent.Add(write);
        }
    }

    /// <summary>The proposed write has had no effect, and never will. Prepares it to be proposed again.</summary>
    /// <param name="atOnce">
    /// If false, the new proposal is delayed, because the current leader would probably refuse the write again.
    /// </param>
    private void Repropose(PendingWrite write, bool atOnce, List<(TClient Client, WriteOutcome Outcome)> answers)
    {
        if (isClosing || HasTermEnded(write.OnlyInTerm))
        {
            answers.Add(Finish(write, isClosing ? Stopping() : NotLeader()));
            return;
        }

        write.ProposedFor = null;
        write.RetryLater = !atOnce;
        if (atOnce)
        {
            unsent.Add(write);
        }
    }

    private void ReproposeLost(List<(TClient Client, WriteOutcome Outcome)> answers)
    {
        if (barrier is not { } reached || applied.Index < reached.Index)
        {
            return;
        }

        barrier = null;
        foreach (var write in pending.Values
            .Where(write => write.ProposedFor == reached.ProposedFor && write.Sequence <= reached.Last.Sequence)
            .ToArray())
        {
            Repropose(write, atOnce: true, answers);
        }
    }

    private void ReproposeRefused()
    {
        foreach (var write in pending.Values.Where(write => write.RetryLater))
        {
            write.RetryLater = false;
            unsent.Add(write);
        }
    }

    /// <summary>
    /// Gives the write a new sequence number before it is proposed a second time in the same term. Otherwise a late message about the first
    /// proposal could be mistaken for a message about the second.
    /// </summary>
    private void AssignNewOrigin(PendingWrite write)
    {
        Untrack(write);
        var origin = new ProposalOrigin(options.Session, ++lastSequence);
        Track(write, origin, CommandCodec.WithOrigin(write.Payload, origin));
    }

    private (TClient Client, WriteOutcome Outcome) Finish(PendingWrite write, WriteOutcome outcome)
    {
        Untrack(write);
        QueuedBytes -= write.Bytes;
        pacer.Remove(write);
        return (write.Client, outcome);
    }

    private void Track(PendingWrite write, ProposalOrigin origin, ReadOnlyMemory<byte> payload)
    {
        write.Sequence = origin.Sequence;
        write.Payload = payload;
        pending.Add(origin.Sequence, write);
        if (write.Trace is { } trace)
        {
            traces?.Begin(origin, trace);
        }
    }

    private void Untrack(PendingWrite write)
    {
        pending.Remove(write.Sequence);
        if (write.Trace is not null)
        {
            traces?.End(new ProposalOrigin(options.Session, write.Sequence));
        }
    }

    private static WriteOutcome NotLeader() => Failed(KevaError.NotLeader, "This node is not the leader.");

    private static WriteOutcome Stopping() => Failed(KevaError.Stopping, "this node is stopping; nothing was written");

    private static WriteOutcome Failed(KevaError error, string message) => WriteOutcome.Failed(new KevaFailure(error, message));

    private sealed class PendingWrite(long bytes, long cost, WriteRouting routing, TClient client, TimeSpan arrived, Activity? trace)
        : PacedWrite(cost, arrived)
    {
        public ulong Sequence { get; set; }

        public ReadOnlyMemory<byte> Payload { get; set; }

        public long Bytes { get; } = bytes;

        public WriteRouting Routing { get; } = routing;

        public TClient Client { get; } = client;

        public Activity? Trace { get; } = trace;

        /// <inheritdoc cref="ClientWrite.OnlyInTerm"/>
        public Term? OnlyInTerm { get; init; }

        public Patience Patience { get; init; }

        /// <summary>The term for which the write is proposed; null if it is not proposed yet, or was refused.</summary>
        public Term? ProposedFor { get; set; }

        /// <summary>The last term for which the write was proposed, even if it was refused.</summary>
        public Term LastTerm { get; set; }

        /// <summary>When the write was proposed, or when the leader was last asked about it.</summary>
        public TimeSpan LastActivity { get; set; }

        /// <summary>
        /// Whether the write was refused for a temporary reason. It is proposed again at the next tick, or to the next leader.
        /// </summary>
        public bool RetryLater { get; set; }
    }
}
