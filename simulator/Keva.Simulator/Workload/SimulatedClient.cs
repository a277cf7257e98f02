using System.Text;
using Keva.Linearizability;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Simulator.Plans;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Simulator.Workload;

/// <summary>
/// A client that sends one request after the other. It waits for each answer until its timeout, or until its connection breaks. As the
/// interface promises, it can tell a refused write from one with an unknown outcome.
/// </summary>
internal sealed class SimulatedClient(
    int number, SimulatedCluster cluster, WorkloadPlan plan, SeededRandom random, SimulatedMachine? home = null)
{
    // The last known revision of each key.
    private readonly Dictionary<string, long> seen = new(StringComparer.Ordinal);
    private readonly SeededRandom featureRandom = cluster.FeatureRandom.Fork();
    private SimulatedMachine? usual = home;
    private int repeated;
    private bool isStopped;

    public void Start() => After(random.Between(TimeSpan.Zero, plan.MaxThinkTime));

    /// <summary>Sends no new requests. Requests that are in flight may still end.</summary>
    public void Stop() => isStopped = true;

    /// <summary>Reads a key from one node, in addition to the usual load. The callback receives whether the read was served.</summary>
    public void Read(SimulatedMachine machine, string key, Action<bool> done, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        Ask(
            new PendingRequest(machine, OperationKind.Read, key, 0, consistency, WriteRouting.Forward),
            answer => done(answer == Answer.Done));

    /// <summary>
    /// Writes a key through one node, in addition to the usual load. The callback receives whether the write took effect.
    /// </summary>
    public void Write(SimulatedMachine machine, string key, Action<bool> done) =>
        WriteOnce(machine, key, answer => done(answer == Answer.Done));

    /// <summary>Like <see cref="Write"/>, but the callback can tell a refusal from an unknown outcome.</summary>
    public void WriteOnce(SimulatedMachine machine, string key, Action<Answer> done) =>
        Ask(
            new PendingRequest(
                machine, OperationKind.Set, key, cluster.History.NextValue(), ReadConsistency.Linearizable, WriteRouting.Forward),
            done);

    private void After(TimeSpan delay) => cluster.After(delay, () =>
    {
        if (!isStopped)
        {
            SendNext(DrawKey());
        }
    });

    private void SendNext(string key)
    {
        if (usual is null || !random.Chance(plan.StickyRate))
        {
            usual = random.Pick(cluster.Machines);
        }

        var kind = random.Chance(plan.ReadRate) ? OperationKind.Read
            : random.Chance(plan.DeleteRate) ? OperationKind.Delete
            : OperationKind.Set;
        var consistency = random.Chance(plan.StaleReadRate) ? ReadConsistency.Stale
            : random.Chance(plan.LeaseReadRate) ? ReadConsistency.Lease
            : ReadConsistency.Linearizable;
        var value = kind != OperationKind.Set ? 0
            : random.Chance(plan.EmptyValueRate) && cluster.History.TryBeginEmptyValue(key) ? ClientValue.Empty
            : cluster.History.NextValue();
        var routing = random.Chance(plan.LeaderOnlyRate) ? WriteRouting.LeaderOnly : WriteRouting.Forward;
        var isConditional = kind != OperationKind.Read && value != ClientValue.Empty && random.Chance(plan.ConditionalRate);
        var request = new PendingRequest(usual, kind, key, value, consistency, routing)
        {
            ExpectedRevision = isConditional ? seen.GetValueOrDefault(key) : null,
            TimeToLive = kind == OperationKind.Set && featureRandom.Chance(plan.ExpiryRate) ? featureRandom.Between(100, 20_000) : 0,
            IdempotencyKey = kind != OperationKind.Read && value != ClientValue.Empty && featureRandom.Chance(plan.RepeatedRate)
                ? $"{number}.{++repeated}"
                : "",
        };
        Ask(request, _ => Continue(request));
    }

    private void Continue(PendingRequest request)
    {
        if (request.IsOutcomeOpen && request.Kind != OperationKind.Read && random.Chance(plan.RetryRate) && !isStopped)
        {
            usual = null;
            SendNext(request.Key);
        }
        else
        {
            After(random.Between(TimeSpan.Zero, plan.MaxThinkTime));
        }
    }

    private string DrawKey() =>
        cluster.History.Key(random.Chance(plan.HotKeyRate) ? 0 : random.Below(plan.Keys));

    private void Ask(PendingRequest request, Action<Answer> done)
    {
        request.Invoked = request.IsRepeated ? request.Invoked : cluster.World.Now.Ticks;

        // The request needs some time to arrive. The node may have stopped by then.
        cluster.After(DrawHop(), () =>
        {
            if (request.Machine.Process is { } process && process.TryServe(
                request.Message ??= MessageOf(request),
                reply => OnAnswer(request, reply, done)))
            {
                WatchConnection(request, process, done);
            }
            else
            {
                Finish(request, done, Answer.Refused);
            }
        });
        cluster.After(plan.MaxWait, () => Finish(request, done, Answer.None));
    }

    private void OnAnswer(PendingRequest request, object reply, Action<Answer> done)
    {
        request.IsAnswered = true;
        cluster.After(DrawHop(), () => Finish(request, done, CheckReply(request, reply)));
    }

    // If a node ends, its clients notice the broken connection. Answers that a node sent before it stopped in order still arrive.
    private void WatchConnection(PendingRequest request, SimulatedProcess process, Action<Answer> done) =>
        cluster.WhenEnded(process, () =>
        {
            if (!request.IsAnswered || !process.IsStopping)
            {
                Finish(request, done, Answer.None);
            }
        });

    private TimeSpan DrawHop() => random.Between(TimeSpan.FromMicroseconds(20), TimeSpan.FromMicroseconds(500));

    private object MessageOf(PendingRequest request)
    {
        var key = Encoding.UTF8.GetBytes(request.Key);
        if (request.Kind == OperationKind.Read)
        {
            return new ClientRead(key, request.Consistency);
        }

        var value = request.Kind == OperationKind.Set
            ? ClientValue.Make(request.Value, random.Between(sizeof(long), plan.MaximumValueBytes))
            : null;
        if (request is { ExpectedRevision: null, TimeToLive: 0, IdempotencyKey: "" })
        {
            return new ClientWrite(value is not null ? new SetCommand(key, value) : new DeleteCommand(key), request.Routing);
        }

        var step = value is not null
            ? TransactionStep.Set(key, value) with { TimeToLive = request.TimeToLive }
            : TransactionStep.Delete(key);
        var transaction = request.ExpectedRevision is { } revision
            ? Transaction.Guarded(Condition.RevisionIs(key, revision), step)
            : Transaction.Of(step);
        return new ClientWrite(transaction with { IdempotencyKey = Encoding.UTF8.GetBytes(request.IdempotencyKey) }, request.Routing);
    }

    private Answer CheckReply(PendingRequest request, object reply)
    {
        switch (reply)
        {
            case WriteOutcome { Error: null, Transaction: { Succeeded: false, Steps: var steps } } unwritten:
                return RecordUnwritten(request, unwritten, steps[0]);
            case WriteOutcome { Error: null } written:
                if (written.Transaction is { } done)
                {
                    request.Existed = request.Kind == OperationKind.Delete ? !done.Steps[0].IsNone
                        : request.ExpectedRevision is { } expected ? expected > 0
                        : null;
                }
                else
                {
                    request.Existed = written.Existed;
                }

                seen[request.Key] = request.Kind == OperationKind.Set ? written.Revision : 0;
                cluster.Rules.Store.OnAcknowledged(request.Key, request.Kind == OperationKind.Set ? request.Value : null, written);
                request.Revision = written.Revision;
                return Answer.Done;
            case WriteOutcome { Error.Error: KevaError.OutcomeUnknown }:
                cluster.OnRefused(KevaError.OutcomeUnknown);
                return Answer.None;
            case WriteOutcome { Error: { } error }:
                if (request.Kind == OperationKind.Set
                    && (request.IdempotencyKey.Length == 0 || !(request.IsRepeated || request.IsFinished)))
                {
                    cluster.Rules.Store.OnRefused(request.Key, request.Value);
                }

                cluster.OnRefused(error.Error);
                return Answer.Refused;
            case ReadOutcome { Error: null } read:
                request.Value = read.Found ? ClientValue.Read(read.Value.Span) : 0;
                request.Found = read.Found;
                request.Revision = read.StoreRevision;
                request.ModRevision = read.ModRevision;
                seen[request.Key] = read.Found ? read.ModRevision : 0;
                cluster.Rules.Store.OnRead(request.Key, read.Found ? request.Value : null, read);
                return Answer.Done;
            case ReadOutcome { Error: { } error }:
                cluster.OnRefused(error.Error);
                return Answer.Refused;
            default:
                throw new InvalidOperationException($"an unexpected answer: {reply}");
        }
    }

    // The answer contains the value of the key, so the write has become a read.
    private Answer RecordUnwritten(PendingRequest request, WriteOutcome outcome, KeyValueRecord found)
    {
        if (request.Kind == OperationKind.Set)
        {
            cluster.Rules.Store.OnRefused(request.Key, request.Value);
        }

        (request.Kind, request.Consistency) = (OperationKind.Read, ReadConsistency.Linearizable);
        var value = found.IsNone ? default : found.Value;
        return CheckReply(
            request,
            new ReadOutcome(
                null,
                !found.IsNone,
                value,
                found.IsNone ? 0 : found.ModRevision,
                outcome.Revision,
                ReadConsistency.Linearizable,
                Age: null));
    }

    private void Finish(PendingRequest request, Action<Answer> done, Answer answer)
    {
        if (request.IsFinished)
        {
            return;
        }

        request.IsFinished = true;

        // This request was refused, but the earlier one that it repeats may still take effect.
        answer = answer == Answer.Refused && request.IsRepeated ? Answer.None : answer;
        if (answer == Answer.None && request.IdempotencyKey.Length > 0 && !isStopped)
        {
            Ask(request.Repeat(featureRandom.Pick(cluster.Machines)), done);
            return;
        }

        request.IsOutcomeOpen = answer == Answer.None;
        cluster.History.Record(number, request, answer, cluster.World.Now.Ticks);
        done(answer);
    }
}
