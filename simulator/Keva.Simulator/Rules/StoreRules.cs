using Keva.Node.Gateway;
using Keva.Raft.Log;
using Keva.Simulator.Workload;
using Keva.Store;
using Keva.Store.Commands;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Rules;

/// <summary>
/// Checks everything that follows from the order of the committed entries: the state of each replica at an index, and each answer to a
/// client. Also checks that no write takes effect twice, or after it was refused. For this, a separate state machine applies each entry
/// once, when it is committed. The check of linearizability does not use this class.
/// </summary>
/// <param name="model">The separate state machine, with the state at the beginning of the run.</param>
/// <param name="watches">Receives each change of a key.</param>
/// <param name="locks">Receives the state after each command.</param>
/// <param name="applier">Applies each command.</param>
internal sealed class StoreRules(StateMachine model, WatchRules watches, LockRules locks, CommandApplier applier)
{
    private readonly Dictionary<long, UInt128> hashAt =
        new() { [0] = new StateMachine().StateHash, [model.AppliedIndex] = model.StateHash };

    private readonly Dictionary<string, long> expiryOf = new(StringComparer.Ordinal);
    private readonly HashSet<ProposalOrigin> applied = [];
    private readonly Dictionary<string, List<(long Revision, long? Value)>> historyOf = new(StringComparer.Ordinal);
    private readonly HashSet<long> refusedValues = [];
    private readonly HashSet<long> seenValues = [];

    /// <summary>Called for each revision at which no key of the clients' history has changed.</summary>
    public Action? OnOther { get; init; }

    /// <summary>Called for each key that has expired, was evicted, or was deleted together with all keys of a prefix.</summary>
    public Action<string>? OnEnded { get; init; }

    /// <summary>Called for each committed change of a key.</summary>
    public Action<KeyChange>? OnChanged { get; set; }

    /// <summary>Whether the values of a key are unique numbers, so that the key's history can be checked here.</summary>
    public required Func<ReadOnlyMemory<byte>, bool> HasNumberedValue { get; init; }

    public long Revision => model.Revision;

    /// <summary>The highest number that a node has given to a committed write.</summary>
    public ulong HighestWriteNumber => applied.Select(origin => origin.Sequence).DefaultIfEmpty().Max();

    /// <summary>The state after the last committed entry. Callers must only read it.</summary>
    public StateMachine State => model;

    /// <summary>Call this once for each committed entry, in order.</summary>
    public void OnCommitted(LogEntry entry)
    {
        if (entry.Kind == EntryKind.Command)
        {
            var changes = new List<KeyChange>();
            var before = model.Revision;
            var result = applier.Apply(group: 0, model, entry, changes);
            Require(
                result.Origin == default || result.Kind == CommandKind.EndDue || applied.Add(result.Origin),
                "effect at most once",
                $"{entry.Id} is a write that took effect before");
            foreach (var change in changes.Where(change => !SystemKeys.Contains(change.Record.Key.Span)))
            {
                watches.OnCommitted(change);
                OnChanged?.Invoke(change);

                // Group 0 has only a part of the history of a key that moves.
                if (!HasNumberedValue(change.Record.Key) || MovingKeys.IndexOf(change.Record.Key.Span) >= 0)
                {
                    continue;
                }

                Record(
                    change.Record.Key,
                    change.Kind == KeyChangeKind.Set ? ClientValue.Read(change.Record.Value.Span) : null,
                    change.Revision);
                CheckExpiry(change, entry);
            }

            if (model.Revision > before && changes.TrueForAll(change => !ClientHistory.IsOf(change.Record.Key.Span)))
            {
                OnOther?.Invoke();
            }

            locks.OnCommitted(model);
        }
        else
        {
            model.ApplyEmpty(entry.Index.Value, entry.Term.Value);
        }

        hashAt.Add(model.AppliedIndex, model.StateHash);
    }

    // Uses only what the log says: the time of the write, the time to live of the key, and the time of the command that has ended the key.
    private void CheckExpiry(KeyChange change, LogEntry entry)
    {
        var key = ClientValue.KeyText(change.Record.Key.Span);
        CommandCodec.TryReadEnvelope(entry.Payload, out var envelope);
        if (change.Kind == KeyChangeKind.Set)
        {
            expiryOf[key] = CommandCodec.TryReadTransaction(envelope, out var transaction)
                && transaction.Then is [{ TimeToLive: > 0 and var timeToLive }] ? transaction.Time + timeToLive : long.MaxValue;
        }
        else if (change.Kind == KeyChangeKind.Ended)
        {
            Require(
                CommandCodec.TryReadEndDue(envelope.Body, out var due) && expiryOf[key] <= due.Time,
                "a key ends by the time of the log",
                $"{key} was to end at {expiryOf[key]}, and did at {due.Time}");
            OnEnded?.Invoke(key);
        }
        else if (envelope.Origin == default
            || (CommandCodec.TryReadTransaction(envelope, out var deletion) && deletion.Then is [{ Kind: StepKind.DeletePrefix }]))
        {
            OnEnded?.Invoke(key);
        }
    }

    /// <summary>Checks that replicas have equal states at equal indexes.</summary>
    public void CheckState(string replica, StateMachine state)
    {
        Require(
            hashAt.ContainsKey(state.AppliedIndex),
            "apply only what is committed",
            $"{replica} has applied {state.AppliedIndex}, but only {model.AppliedIndex} is committed");
        Require(
            state.StateHash == hashAt[state.AppliedIndex]
                && (state.AppliedIndex < model.AppliedIndex || state.Revision == model.Revision),
            "equal states at equal indexes",
            $"{replica} at {state.AppliedIndex} has the hash {state.StateHash} and not {hashAt[state.AppliedIndex]}");
    }

    /// <summary>A node told a client that its write took effect.</summary>
    public void OnAcknowledged(string key, long? value, WriteOutcome outcome)
    {
        if (value is { } set)
        {
            Require(
                At(key, outcome.Revision) == (outcome.Revision, set),
                "acknowledged means committed",
                $"the value {set} of {key} was acknowledged with revision {outcome.Revision}, but is not in the log with it");
        }
        else
        {
            Require(
                outcome.Revision <= model.Revision,
                "acknowledged means committed",
                $"a delete of {key} was acknowledged with revision {outcome.Revision} beyond {model.Revision}");
        }
    }

    /// <summary>A node told a client that its write will never take effect.</summary>
    public void OnRefused(string key, long value)
    {
        if (value == ClientValue.Empty)
        {
            // Many writes have the empty value, so nobody can tell them apart.
            return;
        }

        Require(!seenValues.Contains(value), "refused means never", $"the value {value} of {key} was refused after it took effect");
        refusedValues.Add(value);
    }

    /// <summary>
    /// Checks an answer to a read. With any consistency, the value must be the one that the key had at the revision in the answer.
    /// </summary>
    public void OnRead(string key, long? value, ReadOutcome outcome)
    {
        Require(
            outcome.StoreRevision <= model.Revision,
            "reads see committed state",
            $"{key} was read at revision {outcome.StoreRevision} beyond {model.Revision}");
        var (revision, expected) = At(key, outcome.StoreRevision);
        Require(
            value == expected && (value is null || outcome.ModRevision == revision),
            "reads see one revision",
            $"{key} at revision {outcome.StoreRevision} was {expected} of {revision}, but {value} of {outcome.ModRevision} was read");
    }

    /// <summary>Checks a page of keys. It must contain exactly the keys that existed at its revision, with their values.</summary>
    public void OnListed(ListOutcome page)
    {
        var listed = page.Keys.ToDictionary(key => ClientValue.KeyText(key.Key.Span), StringComparer.Ordinal);
        var last = page.Next is { } next ? ClientValue.KeyText(next.Span) : null;
        foreach (var key in historyOf.Keys.Where(key => last is null || string.CompareOrdinal(key, last) <= 0))
        {
            var (revision, value) = At(key, page.StoreRevision);
            var isListed = listed.TryGetValue(key, out var found);
            Require(
                isListed == value is not null
                    && (!isListed || (found.ModRevision == revision && ClientValue.Read(found.Value.Span) == value)),
                "a page is of one revision",
                $"{key} at revision {page.StoreRevision} was {value} of {revision}, but the page has {found.ModRevision}");
        }
    }

    private (long Revision, long? Value) At(string key, long revision)
    {
        if (historyOf.TryGetValue(key, out var history))
        {
            for (var i = history.Count - 1; i >= 0; i--)
            {
                if (history[i].Revision <= revision)
                {
                    return history[i];
                }
            }
        }

        return (0, null);
    }

    private void Record(ReadOnlyMemory<byte> keyBytes, long? value, long revision)
    {
        var key = ClientValue.KeyText(keyBytes.Span);
        if (value is { } written)
        {
            Require(
                !refusedValues.Contains(written), "refused means never", $"the value {written} of {key} takes effect after it was refused");
            Require(
                written == ClientValue.Empty || seenValues.Add(written),
                "effect at most once",
                $"the value {written} of {key} takes effect again");
        }

        if (!historyOf.TryGetValue(key, out var history))
        {
            historyOf[key] = history = [];
        }

        history.Add((revision, value));
    }
}
