using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Simulator.Plans;
using Keva.Simulator.Rules;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Simulator.Workload;

/// <summary>
/// Uses the <see cref="MovingKeys"/> through the service layer of any node, and does not know where the keys are. It reports every
/// answer to the <see cref="MoveRules"/>.
/// </summary>
internal sealed class MoveClient(SimulatedCluster cluster, MovePlan plan, MoveRules rules, SeededRandom random)
{
    private const int MaxAttempts = 8;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(8);

    // The revision at which this client has last seen each key.
    private readonly long[] seen = new long[MovingKeys.All.Length];

    public void Start() => cluster.After(random.Between(TimeSpan.Zero, plan.MaxThinkTime), () =>
    {
        if (!cluster.IsHealed)
        {
            Act(random.Below(MovingKeys.All.Length), _ => Start());
        }
    });

    public void Read(SimulatedMachine machine, int key, Action<bool> done)
    {
        var began = rules.Now;
        Ask(machine, new ClientRead(MovingKeys.Bytes(key), ReadConsistency.Linearizable), reply =>
        {
            if (reply is ReadOutcome { Error: null } read)
            {
                OnRead(began, key, read.Value, read.Found ? read.ModRevision : 0, "read");
            }

            done(reply is ReadOutcome { Error: null });
        });
    }

    public void Set(SimulatedMachine machine, int key, Action<bool> done) =>
        Write(machine, new SetCommand(MovingKeys.Bytes(key), NextValue()), done);

    /// <summary>Lists the keys with the prefix, page by page.</summary>
    public void List(SimulatedMachine machine, string prefix, Action<bool> done) => List(
        machine, new KeyRange { Prefix = Encoding.UTF8.GetBytes(prefix), WithValues = true, Limit = random.Pick([2, 5, 1000]) }, done);

    private static IEnumerable<long> ValuesOf(ICommand command) => command switch
    {
        SetCommand set => [ClientValue.Read(set.Value.Span)],
        Transaction all => all.Then.Where(step => step.Kind == StepKind.Set).Select(step => ClientValue.Read(step.Value.Span)),
        _ => [],
    };

    private void Act(int key, Action<bool> done)
    {
        var (machine, bytes) = (random.Pick(cluster.Machines), MovingKeys.Bytes(key));
        var other = (key + random.Between(1, MovingKeys.All.Length - 1)) % MovingKeys.All.Length;
        switch (random.Below(20))
        {
            case < 5:
                Read(machine, key, done);
                break;
            case < 7:
                List(machine, random.Pick(["", MovingKeys.Apps, MovingKeys.Orders, MovingKeys.Users, random.Pick(MovingKeys.Stems)]), done);
                break;
            case < 8:
                Write(machine, new Transaction([], [TransactionStep.Get(bytes), TransactionStep.Get(MovingKeys.Bytes(other))], []), done);
                break;
            case < 10:
                Set(machine, key, done);
                break;
            case < 11:
                Write(machine, new DeleteCommand(bytes), done);
                break;
            case < 12 when random.Chance(0.3):
                var prefix = Encoding.UTF8.GetBytes(random.Pick([MovingKeys.Orders, MovingKeys.Users]));
                Write(machine, Transaction.Of(TransactionStep.DeletePrefix(prefix)), done, Atomicity.None);
                break;
            default:
                var number = random.Chance(0.7) ? ClientValue.Make(cluster.History.NextValue(), sizeof(long)) : [];
                var transaction = DrawTransaction(key, other) with { IdempotencyKey = number };
                var atomicity = transaction.Then.Length == 2 && random.Chance(0.5) ? Atomicity.None : Atomicity.Always;
                Write(machine, transaction, done, atomicity);
                break;
        }
    }

    private Transaction DrawTransaction(int key, int other) => random.Below(9) switch
    {
        0 => Transaction.Of(SetOf(key)),
        1 or 2 => Transaction.Of(SetOf(key) with { TimeToLive = DrawTimeToLive() }),
        3 => Transaction.Guarded(Condition.RevisionIs(MovingKeys.Bytes(key), seen[key]), SetOf(key)),
        4 => Transaction.Of(TransactionStep.Delete(MovingKeys.Bytes(key))),
        5 => Transaction.Of(TransactionStep.Touch(MovingKeys.Bytes(key), DrawTimeToLive())),
        6 => new Transaction([], [.. MovingKeys.Under(random.Pick(MovingKeys.Stems)).Select(SetOf)], []),
        _ => new Transaction([], [SetOf(key), SetOf(other)], []),
    };

    private long DrawTimeToLive() => (long)random.Spread(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(20)).TotalMilliseconds;

    private TransactionStep SetOf(int key) => TransactionStep.Set(MovingKeys.Bytes(key), NextValue());

    private ReadOnlyMemory<byte> NextValue() => ClientValue.Make(cluster.History.NextValue(), random.Between(sizeof(long), 100));

    /// <param name="done">Receives null if the node refuses the connection, and a timeout if no answer comes.</param>
    private void Ask(SimulatedMachine machine, object request, Action<object?> done)
    {
        var isOver = false;
        var timeout = cluster.IsHealed ? MaxWait : random.Spread(TimeSpan.FromMilliseconds(100), MaxWait);
        var isSent = machine.Process?.TryServe(request, reply => cluster.After(TimeSpan.FromMicroseconds(100), () => End(reply))) == true;
        cluster.After(isSent ? timeout : TimeSpan.FromMilliseconds(1), () => End(isSent ? new TimeoutException() : null));

        void End(object? reply)
        {
            if (!isOver)
            {
                isOver = true;
                done(reply);
            }
        }
    }

    private void List(SimulatedMachine machine, KeyRange range, Action<bool> done)
    {
        var began = rules.Now;
        if (range.After.IsEmpty)
        {
            range = range with { KeepsMoment = random.Chance(0.5) };
        }

        Ask(machine, new ClientListing(range, ReadConsistency.Linearizable), reply =>
        {
            if (reply is not ListOutcome { Error: null } page)
            {
                done(false);
                return;
            }

            var names = page.Keys.Select(listed => ClientValue.KeyText(listed.Key.Span)).Prepend(ClientValue.KeyText(range.After.Span));
            Rule.Require(
                page.Keys.Count <= range.Limit && names.Zip(names.Skip(1), string.CompareOrdinal).All(order => order < 0),
                "a list is in order",
                $"a page of at most {range.Limit} keys has {string.Join(", ", names.Skip(1))} after '{names.First()}'");
            var covered = new KeyInterval(
                KeyInterval.ForKey(range.After).End, page.Next is { } last ? KeyInterval.ForKey(last).End : KeyInterval.UserKeys.End);
            var keys = MovingKeys.Under(ClientValue.KeyText(range.Prefix.Span));
            foreach (var key in keys.Where(one => covered.Contains(MovingKeys.Bytes(one))))
            {
                var listed = page.Keys.FirstOrDefault(one => MovingKeys.IndexOf(one.Key.Span) == key);
                if (range.Revision == 0)
                {
                    OnRead(began, key, listed.Value, listed.ModRevision, "list");
                }

                cluster.Rules.Order!.OnSeen(MovingKeys.All[key], page.StoreRevision, listed.ModRevision, "a page");
            }

            if (page.Next is { } next)
            {
                var keepsRevision = !cluster.IsHealed && (range.Revision > 0 || random.Chance(0.5));
                List(machine, range with { After = next, Revision = keepsRevision ? page.StoreRevision : 0 }, done);
            }
            else
            {
                done(true);
            }
        });
    }

    private void Write(SimulatedMachine machine, ICommand command, Action<bool> done, Atomicity atomicity = Atomicity.Always)
    {
        var request = new WriteRequest(command) { Atomicity = atomicity };
        Send(machine, new Attempt(request, rules.Now, Number: 1), done);
    }

    private void Send(SimulatedMachine machine, Attempt attempt, Action<bool> done) => Ask(machine, attempt.Request, reply =>
    {
        var number = (attempt.Command as Transaction)?.IdempotencyKey ?? default;
        var outcome = reply as WriteOutcome?;
        var isFinal = outcome is { Error: null or { Error: KevaError.BadRequest } };
        var isOpen = reply is TimeoutException || outcome is { Error.Error: KevaError.OutcomeUnknown };
        if (rules.IsForgotten(number))
        {
            done(false);
            return;
        }

        if (isFinal)
        {
            OnAnswer(attempt, outcome!.Value);
        }
        else if (!isOpen && number.IsEmpty)
        {
            ValuesOf(attempt.Command).ToList().ForEach(rules.OnRefused);
        }

        // Some answers get lost on their way to the client. The retry may then come after the keys have moved.
        if (!number.IsEmpty && attempt.Number < MaxAttempts && !cluster.IsHealed && (!isFinal || random.Chance(0.3)))
        {
            var next = attempt with { Number = attempt.Number + 1 };
            var delay = random.Spread(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(isFinal ? 20 : 2));
            cluster.After(delay, () => Send(random.Pick(cluster.Machines), next, _ => { }));
        }

        done(outcome is { Error: null });
    });

    private void OnAnswer(Attempt attempt, WriteOutcome outcome)
    {
        if (outcome.Error is { } refusal)
        {
            OnBadRequest(attempt.Command, refusal);
        }

        if (outcome is { Error: not null } or { Transaction.Succeeded: false })
        {
            ValuesOf(attempt.Command).ToList().ForEach(rules.OnRefused);
        }
        else
        {
            ValuesOf(attempt.Command).ToList().ForEach(value => rules.OnSet(value, outcome.Revision));
        }

        if (attempt.Command is DeleteCommand delete && outcome.Error is null)
        {
            OnDeleted(attempt.Began, MovingKeys.IndexOf(delete.Key.Span), outcome.Existed, outcome.Revision);
        }
        else if (attempt.Command is Transaction transaction && outcome.Transaction is { } result && outcome.Error is null)
        {
            foreach (var (step, record) in (result.Succeeded ? transaction.Then : transaction.Else).Zip(result.Steps))
            {
                var key = MovingKeys.IndexOf(step.Key.Span);
                if (step.Kind == StepKind.Get)
                {
                    OnRead(attempt.Began, key, record.IsNone ? default : record.Value, record.IsNone ? 0 : record.ModRevision, "read");
                    if (transaction.OnlyReads)
                    {
                        var changedAt = record.IsNone ? 0 : record.ModRevision;
                        cluster.Rules.Order!.OnSeen(MovingKeys.All[key], outcome.Revision, changedAt, "a read");
                    }
                }
                else if (step.Kind == StepKind.Delete)
                {
                    OnDeleted(attempt.Began, key, !record.IsNone, outcome.Revision);
                }
                else if (step.Kind == StepKind.DeletePrefix)
                {
                    var keys = MovingKeys.Under(ClientValue.KeyText(step.Key.Span));
                    Array.ForEach(keys, one => rules.OnPrefixDeleted(attempt.Began, one));
                    Array.ForEach(keys, one => seen[one] = 0);
                }
            }
        }
    }

    private void OnBadRequest(ICommand command, KevaFailure refusal)
    {
        var keys = command is Transaction { OnlyReads: false } all ? all.Then.Select(step => step.Key).ToArray() : [];
        var isOneOrder = MovingKeys.Stems.Any(stem => keys.All(key => key.Span.StartsWith(Encoding.UTF8.GetBytes(stem))));
        Rule.Require(
            keys.Length > 1 && !(isOneOrder && plan.KeepsOrdersTogether),
            "keys that belong together are never refused",
            $"{string.Join(", ", keys.Select(key => ClientValue.KeyText(key.Span)))}: {refusal.Message}");
        cluster.Situations.Count(Situation.BatchRefusedForSpreadKeys);
    }

    private void OnDeleted(long began, int key, bool existed, long revision)
    {
        if (existed)
        {
            rules.OnDeleted(key, revision);
        }
        else
        {
            OnRead(began, key, default, 0, "read");
        }
    }

    private void OnRead(long began, int key, ReadOnlyMemory<byte> value, long revision, string what)
    {
        rules.OnRead(began, key, ClientValue.Read(value.Span), revision, what);
        seen[key] = revision;
    }

    /// <param name="Began">When the first attempt began (<see cref="MoveRules.Now"/>).</param>
    private sealed record Attempt(WriteRequest Request, long Began, int Number)
    {
        public ICommand Command => Request.Command;
    }
}
