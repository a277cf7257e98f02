using System.Text;
using Keva.Linearizability;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Simulator.Plans;
using Keva.Simulator.Rules;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Simulator.Workload;

/// <summary>
/// Creates a space while faults happen. Clients then read, set and delete its keys through any node. Operators move the space, delete it,
/// and create it again. Each of these spaces has a history of its own.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="plan">What happens to the space.</param>
/// <param name="random">The random generator.</param>
/// <param name="name">The prefix of the space.</param>
/// <param name="clients">How many clients use the space.</param>
internal sealed class SpaceClients(SimulatedCluster cluster, SpacePlan plan, SeededRandom random, string name, int clients)
{
    private const int Keys = 3;
    private const int ExpiringKeys = 100;
    private const int MaxCatchUpLag = 1_000;

    /// <summary>The only key with a space's prefix that clients send to group 0.</summary>
    public static readonly byte[] StrayKey = Encoding.UTF8.GetBytes("space/stray");

    private static readonly TimeSpan MaxThinkTime = TimeSpan.FromMilliseconds(400);

    private bool isStopped;

    public SpaceRequester Requests { get; } = new(cluster, random.Fork(), name);

    public byte[] Prefix { get; } = Encoding.UTF8.GetBytes(name);

    /// <summary>The space; null until a node knows it.</summary>
    public Space? Space => cluster.Running.Select(process => process.Spaces.Table.Find(Prefix)).FirstOrDefault(space => space is not null);

    /// <inheritdoc cref="SpaceHealth.HasMajority"/>
    public bool HasMajority => Space is not { } space || new SpaceHealth(cluster, space).HasMajority;

    /// <summary>Whether the space has the wanted members or was deleted, and no other node keeps a replica.</summary>
    public bool IsInOrder => cluster.Running.All(process => process.Spaces.Table.Find(Prefix) is not { } space
        || (space is { IsSettled: true, IsEnding: false }
            && process.Spaces.Find(space) is { Replica: var replica }
            && replica is not null == SpaceMembers.Wanted(space).IsVoter(process.Id)));

    public void Start()
    {
        cluster.After(plan.IntervalFactor * random.Between(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(20)), Create);
        Move();
        RepeatTransactionAcrossGroups();
        if (random.Chance(plan.DeleteRate))
        {
            cluster.After(plan.IntervalFactor * random.Between(TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(60)), Delete);
        }

        if (plan.HasStrayKey && StrayKey.StartsWith(Prefix))
        {
            WriteStrayKey();
        }

        for (var number = 1; number <= clients; number++)
        {
            ScheduleNext(number);
        }
    }

    public string Describe() => Space is { } space ? new SpaceHealth(cluster, space).Describe() : "no node knows the space";

    /// <summary>Sends no new requests. Requests that are in flight may still end.</summary>
    public void Stop() => isStopped = true;

    /// <summary>
    /// Writes to the space through one node, in addition to the usual load. The callback receives whether the write took effect.
    /// </summary>
    public void Write(SimulatedMachine machine, Action<bool> done) =>
        Requests.Ask(0, machine, OperationKind.Set, 0, answer => done(answer == Answer.Done));

    // An operator tries to create the space until it exists.
    private void Create()
    {
        if (Space is { IsEnding: false } || isStopped)
        {
            return;
        }

        var machine = random.Pick(cluster.Machines);
        if (machine.Process is { } process && SpacePlacement.Choose(process.Views.Current, process.Spaces.Table) is { } founders)
        {
            var creation = Transaction.Of(TransactionStep.CreateSpace(Prefix, ClusterConfigurationCodec.Encode(founders)));
            if (plan.HasStrayKey && random.Chance(0.7))
            {
                process.WriteToGroupZero(new DeleteCommand(StrayKey));
            }

            // A write that was in flight when the former space ended has gone to group 0.
            var leftovers = Enumerable.Range(0, Keys).Select(key => TransactionStep.Delete(Encoding.UTF8.GetBytes($"{name}{key}")));
            process.WriteToGroupZero(new Transaction([], [.. leftovers], []));
            process.WriteToGroupZero(creation);
        }

        cluster.After(random.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(2)), Create);
    }

    /// <summary>A client repeats a transaction whose keys are in one group only until the space is created.</summary>
    private void RepeatTransactionAcrossGroups() => cluster.After(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(6)), () =>
    {
        if (isStopped)
        {
            return;
        }

        var steps = new[] { "job", $"{name}job" }.Select(key => TransactionStep.Delete(Encoding.UTF8.GetBytes(key)));
        var process = random.Pick(cluster.Machines).Process;
        var wasDone = HasAnswer();
        process?.TryCall(
            store => store.TransactAsync(new Transaction([], [.. steps], []) { IdempotencyKey = Prefix }),
            outcome => Rule.Require(
                outcome.Error?.Error != KevaError.BadRequest || !wasDone || !HasAnswer(),
                "a repeated transaction gets its first answer",
                $"{process} says: {outcome.Error?.Message}"));
        RepeatTransactionAcrossGroups();

        bool HasAnswer() => process?.State?.TryGet(SystemKeys.Answer(Prefix), out _) == true;
    });

    /// <summary>A client with an outdated table sends a key of the space to group 0, whether or not the space exists.</summary>
    private void WriteStrayKey() => cluster.After(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(4)), () =>
    {
        if (!isStopped)
        {
            var write = new SetCommand(StrayKey, ClientValue.Make(cluster.History.NextValue(), sizeof(long)));
            random.Pick(cluster.Machines).Process?.WriteToGroupZero(write);
            WriteStrayKey();
        }
    });

    /// <summary>
    /// Writes until the space's revision is above that of group 0, so that group 0 has to jump. The last keys expire while the space ends,
    /// and take revisions even after the end.
    /// </summary>
    private void WriteBurst(Space space, SpaceRoute route)
    {
        var lag = cluster.Rules.Store.Revision - cluster.Rules.Spaces[new GroupId(space.Group)].Revision;
        for (var left = ExpiringKeys + (lag < MaxCatchUpLag ? Math.Max(lag, 0) : 0); left > 0; left--)
        {
            var step = TransactionStep.Set(Encoding.UTF8.GetBytes($"{name}burst/{left % ExpiringKeys}"), default);
            var write = Transaction.Of(step with { TimeToLive = left <= ExpiringKeys ? random.Between(100, 2_000) : 0 });
            route.Gateway.Tell(new ClientWrite(write, WriteRouting.Forward), new ReplyRef(static _ => { }));
        }
    }

    /// <summary>An operator moves a replica from time to time, even while the last move is in progress.</summary>
    private void Move() => cluster.After(plan.IntervalFactor * random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(15)), () =>
    {
        if (isStopped)
        {
            return;
        }

        var machine = random.Pick(cluster.Machines);
        if (machine.Process is { } process
            && process.Spaces.Table.Find(Prefix) is { } space
            && SpaceMembers.Wanted(space).Voters is { IsEmpty: false } members)
        {
            var (view, leaving) = (process.Views.Current, process.Spaces.Table.Leaving);
            var others = view.Members.Where(member => !members.Contains(member.Id) && !leaving.Contains(member.Id.Value)).ToArray();
            if (others.Length > 0)
            {
                var wanted = SpacePlacement.Move(view, space, members[random.Below(members.Length)], random.Pick(others).Id);
                process.WriteToGroupZero(SpaceChanges.Move(space, wanted));
            }
        }

        Move();
    });

    private void Delete()
    {
        if (isStopped)
        {
            return;
        }

        var machine = random.Pick(cluster.Machines);
        if (machine.Process is { } process && process.Spaces.Table.Find(Prefix) is { IsEnding: false } space)
        {
            if (plan.HasBurst && process.Spaces.Find(space) is { } route)
            {
                WriteBurst(space, route);
            }

            process.WriteToGroupZero(SpaceChanges.BeginEnd(space));
            cluster.After(plan.IntervalFactor * random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20)), Create);
        }

        cluster.After(plan.IntervalFactor * random.Between(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(60)), Delete);
    }

    private void ScheduleNext(int client) => cluster.After(random.Between(TimeSpan.Zero, MaxThinkTime), () =>
    {
        if (!isStopped)
        {
            var kind = random.Chance(0.5) ? OperationKind.Read : random.Chance(0.2) ? OperationKind.Delete : OperationKind.Set;
            Requests.Ask(client, random.Pick(cluster.Machines), kind, random.Below(Keys), _ => ScheduleNext(client));
        }
    });
}
