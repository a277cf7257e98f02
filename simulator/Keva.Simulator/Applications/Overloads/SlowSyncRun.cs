using System.Text;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Idempotency;

namespace Keva.Simulator.Applications.Overloads;

/// <summary>Syncs take longer than the callers wait. Few idempotency records are left, so each record that is never freed counts.</summary>
internal sealed class SlowSyncRun(ApplicationWorld world, OverloadRun run)
{
    // For the records of about 15 s. The real limit lasts for minutes, and a client may take some seconds to free a record.
    private const int RoomBytes = 150_000;
    private const int MaxBallastBytes = 1_000_000;

    private static readonly byte[] Ballast = "ballast"u8.ToArray();

    private readonly SeededRandom random = world.Random.Fork();

    private long FreeBytes => KeptAnswers.MostBytes - world.Cluster.Rules.Store.State.From(SystemKeys.Answer([]))
        .TakeWhile(record => SystemKeys.IsAnswer(record.Key.Span))
        .Sum(KeptAnswers.SizeOf);

    public void Run()
    {
        UseUpMostRecords();
        var instances = run.StartInstances(2);
        run.Traffic.Offer = new Offer(random.Between(25, 35))
        {
            Value = random.Chance(0.5) ? null : new byte[100],
            Burst = random.Pick([1, 1, 3]),
            ImpatientShare = 1,
            Patience = TimeSpan.FromMilliseconds(100),
        };
        run.Traffic.Start(instances, TimeSpan.FromSeconds(15));
        world.Wait(1);

        var sync = random.Between(TimeSpan.FromMilliseconds(80), TimeSpan.FromMilliseconds(250));
        world.Cluster.Log($"syncs take {sync}");
        foreach (var machine in world.Cluster.Machines)
        {
            machine.Journal.MinimumLatency = sync;
            machine.Journal.MaximumLatency = 1.2 * sync;
        }

        world.Wait(random.Between(30.0, 40));
        foreach (var machine in world.Cluster.Machines)
        {
            machine.RepairDisk();
        }

        run.RequireRecovery();
    }

    /// <summary>
    /// The limit is a part of the state machine, so no run can lower it. Instead, a former instance leaves large records behind. They have
    /// the same owner as the applications' records, so the applications cannot use the reserve for other owners either.
    /// </summary>
    private void UseUpMostRecords()
    {
        var stored = 0L;
        for (var number = 1; FreeBytes - RoomBytes is var excess && excess > 0; number++)
        {
            var bytes = Math.Min(excess, MaxBallastBytes);
            if (bytes != stored)
            {
                world.Operator.WriteAsApplication(Transaction.Of(TransactionStep.Set(Ballast, new byte[bytes])));
                stored = bytes;
            }

            var read = new Transaction([], [TransactionStep.Get(Ballast), TransactionStep.Set("last"u8.ToArray(), default)], []);
            world.Operator.WriteAsApplication(read with { IdempotencyKey = Encoding.UTF8.GetBytes($"{Guid.Empty:N}.{number}") });
        }
    }
}
