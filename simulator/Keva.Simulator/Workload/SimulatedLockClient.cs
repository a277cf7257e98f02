using System.Buffers.Binary;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Simulator.Rules;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Simulator.Workload;

/// <summary>A client that acquires the lock again and again. It abandons some of its sessions.</summary>
internal sealed class SimulatedLockClient(int number, SimulatedCluster cluster, SeededRandom random)
{
    private int sessions;
    private UInt128 session;
    private TimeSpan timeToLive;

    public void Start() => After(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(2)), Open);

    private void After(TimeSpan delay, Action action) => cluster.After(delay, action);

    private void Open()
    {
        session = ((UInt128)(ulong)number << 64) + (ulong)++sessions;
        timeToLive = random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(4));
        var value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(value, (long)timeToLive.TotalMilliseconds);
        Renew(TransactionStep.Set(SystemKeys.Session(session), value) with { TimeToLive = (long)timeToLive.TotalMilliseconds }, Join);
    }

    /// <summary>Renews the session, and continues if the session still exists.</summary>
    private void Renew(TransactionStep step, Action next)
    {
        var (asked, renewed) = (cluster.World.Now, session);
        Ask(Transaction.Of(step), outcome =>
        {
            if (outcome.Transaction!.Steps[0].IsNone)
            {
                cluster.Rules.Locks.OnAbandoned(renewed);
                Open();
                return;
            }

            cluster.Rules.Locks.OnRenewed(renewed, asked, timeToLive);
            next();
        });
    }

    private void Join() => Ask(
        new Transaction([], [TransactionStep.Join(LockRules.Queue, session), TransactionStep.First(LockRules.Queue)], []),
        outcome =>
        {
            var (place, first) = (outcome.Transaction!.Steps[0], outcome.Transaction.Steps[1]);
            cluster.Guard(() => cluster.Rules.Locks.OnHolderReported(first, outcome.Revision));
            After(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(1)), () => Continue(place));
        });

    private void Continue(KeyValueRecord place)
    {
        switch (random.Below(5))
        {
            case 0:
                // Simulate a client that has crashed: abandon the session.
                cluster.Rules.Locks.OnAbandoned(session);
                Open();
                break;
            case 1:
                Ask(
                    new Transaction(
                        [Condition.IsFirst(place.Key)],
                        [TransactionStep.First(LockRules.Queue)],
                        [TransactionStep.Leave(LockRules.Queue, session), TransactionStep.First(LockRules.Queue)]),
                    outcome =>
                    {
                        cluster.Guard(() => cluster.Rules.Locks.OnHolderReported(outcome.Transaction!.Steps[^1], outcome.Revision));
                        Join();
                    });
                break;
            case 2:
                Ask(Transaction.Of(TransactionStep.Leave(LockRules.Queue, session)), _ => Join());
                break;
            default:
                Renew(TransactionStep.Touch(SystemKeys.Session(session), 0), Join);
                break;
        }
    }

    /// <summary>Sends a transaction until there is an answer. The transaction may run twice, which does no harm.</summary>
    private void Ask(Transaction transaction, Action<WriteOutcome> done)
    {
        var isAnswered = false;
        void Again()
        {
            if (!isAnswered)
            {
                isAnswered = true;
                After(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(300)), () => Ask(transaction, done));
            }
        }

        if (random.Pick(cluster.Machines).Process is not { Gateway: { } gateway } process)
        {
            Again();
            return;
        }

        gateway.Tell(new ClientWrite(transaction, WriteRouting.Forward), new ReplyRef(reply => After(TimeSpan.Zero, () =>
        {
            var outcome = (WriteOutcome)reply;
            if (isAnswered || outcome.Error is { Error: not KevaError.NoSession })
            {
                Again();
                return;
            }

            isAnswered = true;
            if (outcome.Error is null)
            {
                done(outcome);
            }
            else
            {
                cluster.Rules.Locks.OnAbandoned(session);
                Open();
            }
        })));
        cluster.WhenEnded(process, Again);
    }
}
