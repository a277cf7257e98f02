using System.Buffers.Binary;
using System.Text;
using Keva.Linearizability;
using Keva.Node.Gateway;
using Keva.Node.Spaces;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Simulator.Plans;
using Keva.Simulator.Rules;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Simulator.Workload;

/// <summary>
/// Creates a space while faults happen. Clients then read, set and delete its keys through any node. Operators move the space, delete it,
/// and create it again. Each of these spaces has a history of its own.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="plan">What happens to the space.</param>
/// <param name="dice">The dice.</param>
/// <param name="name">The prefix of the space.</param>
/// <param name="clients">How many clients use the space.</param>
internal sealed class SpaceClients(SimulatedCluster cluster, SpacePlan plan, Dice dice, string name, int clients)
{
    private const int Keys = 3;
    private const int ExpiringKeys = 100;
    private const int MostLagToMakeUp = 1_000;

    /// <summary>The only key with a space's prefix that clients send to group 0.</summary>
    public static readonly byte[] StrayKey = Encoding.UTF8.GetBytes("space/stray");

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan LongestThinkTime = TimeSpan.FromMilliseconds(400);

    private readonly SortedDictionary<uint, (Space Space, List<Operation> Operations)> histories = [];
    private readonly HashSet<uint> groupsWithBurst = [];
    private long lastValue;
    private bool isStopped;

    /// <summary>The operations of the clients in each space.</summary>
    public IEnumerable<(Space Space, List<Operation> Operations)> Histories => histories.Values;

    public byte[] Prefix { get; } = Encoding.UTF8.GetBytes(name);

    /// <summary>The space; null until a node knows it.</summary>
    public Space? Space => cluster.Running.Select(process => process.Spaces.Table.Find(Prefix)).FirstOrDefault(space => space is not null);

    /// <summary>
    /// Whether a majority of the space's voters still have their data. If so, the space must answer its clients after the healing. The
    /// <see cref="Electorate"/> spares these voters, but a space may be founded on nodes whose loss nobody has noticed yet.
    /// </summary>
    public bool HasMajority => Space is not { } space
        || new[] { cluster.Rules.Spaces[new GroupId(space.Group)].Voters, LatestConfigurationOf(space) }.All(configuration =>
            new[] { configuration?.Voters ?? [], configuration?.OutgoingVoters ?? [] }.All(set => set.IsEmpty || HaveMajority([.. set])));

    /// <summary>Whether the space has the wanted members or was deleted, and no other node keeps a replica.</summary>
    public bool IsInOrder => cluster.Running.All(process => process.Spaces.Table.Find(Prefix) is not { } space
        || (space is { IsSettled: true, IsEnding: false }
            && process.Spaces.Find(space) is { Replica: var replica }
            && replica is not null == SpaceMembers.Wanted(space).IsVoter(process.Id)));

    public void Start()
    {
        cluster.After(plan.Pace * dice.Between(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(20)), Create);
        Move();
        if (dice.Chance(plan.DeleteRate))
        {
            cluster.After(plan.Pace * dice.Between(TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(60)), Delete);
        }

        if (plan.HasStrayKey && StrayKey.StartsWith(Prefix))
        {
            WriteStrayKey();
        }

        for (var number = 1; number <= clients; number++)
        {
            GoOn(number);
        }
    }

    /// <summary>What the table of spaces wants, and the state of each replica.</summary>
    public string Describe() => Space is not { } space
        ? "no node knows the space"
        : $"for {name}, the table wants {ConfigurationRules.Words(SpaceMembers.Wanted(space))}; "
        + string.Join("; ", cluster.Running.Select(process =>
            process.Spaces.Find(space) is not null && process.ReplicaOf(new GroupId(space.Group)) is { HasStarted: true, Core: var core }
                ? $"{process} of {process.Id}: {core.Role} of term {core.Term}, log to {core.Log.LastEntry}, "
                    + $"commit {core.Log.CommitIndex}, uses {ConfigurationRules.Words(core.Configuration)}"
                : $"{process} of {process.Id} has no replica"));

    /// <summary>Whether keys outside of the space's history have taken some of its revisions.</summary>
    public bool HadBurst(Space space) => groupsWithBurst.Contains(space.Group);

    private bool HaveMajority(NodeId[] voters) =>
        voters.Count(voter => cluster.Machines.Any(machine => machine.Node == voter)) > voters.Length / 2;

    private ClusterConfiguration? LatestConfigurationOf(Space space) => cluster.Running
        .Select(process => process.ReplicaOf(new GroupId(space.Group)))
        .Where(replica => replica is { HasStarted: true })
        .Select(replica => replica!.Core)
        .MaxBy(core => (core.Log.IdAt(core.Log.LastIndex).Term, core.Log.LastIndex))?.Configuration;

    /// <summary>Sends no new requests. Requests that are under way may still end.</summary>
    public void Stop() => isStopped = true;

    /// <summary>
    /// Writes to the space through one node, in addition to the usual load. The callback receives whether the write took effect.
    /// </summary>
    public void Write(SimulatedMachine machine, Action<bool> done) => Ask(0, machine, OperationKind.Set, 0, done);

    // An operator tries to create the space until it exists. Before that, all nodes must be able to read the command.
    private void Create()
    {
        if (Space is { IsEnding: false } || isStopped)
        {
            return;
        }

        var machine = dice.Pick(cluster.Machines);
        if (machine.Process is { } process && SpacePlacement.Choose(process.Views.Current, process.Spaces.Table) is { } founders)
        {
            var wish = new Transaction(
                [Condition.RevisionIs(SystemKeys.Spaces, 0)], [TransactionStep.Set(SystemKeys.Spaces, new byte[sizeof(uint)])], []);
            var creation = Transaction.Of(TransactionStep.CreateSpace(Prefix, ClusterConfigurationCodec.Encode(founders)));
            var next = process.Views.Current.CommandVersion < CommandVersions.Of(creation.Kind) ? wish : creation;
            if (plan.HasStrayKey && dice.Chance(0.7))
            {
                process.TryServe(new ClientWrite(new DeleteCommand(StrayKey), WriteRouting.Forward), static _ => { });
            }

            process.TryServe(new ClientWrite(next, WriteRouting.Forward), static _ => { });
        }

        cluster.After(dice.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(2)), Create);
    }

    /// <summary>A client with an outdated table sends a key of the space to group 0, whether or not the space exists.</summary>
    private void WriteStrayKey() => cluster.After(dice.Between(TimeSpan.Zero, TimeSpan.FromSeconds(4)), () =>
    {
        if (!isStopped)
        {
            var write = new SetCommand(StrayKey, ClientValue.Make(cluster.History.NextValue(), sizeof(long)));
            dice.Pick(cluster.Machines).Process?.TryServe(new ClientWrite(write, WriteRouting.Forward), static _ => { });
            WriteStrayKey();
        }
    });

    /// <summary>
    /// Writes until the space's revision is above that of group 0, so that group 0 has to jump. The last keys expire while the space ends,
    /// and take revisions even after the end.
    /// </summary>
    private void WriteBurst(Space space, SpaceRoute route)
    {
        groupsWithBurst.Add(space.Group);
        var lag = cluster.Rules.Store.Revision - cluster.Rules.Spaces[new GroupId(space.Group)].Revision;
        for (var left = ExpiringKeys + (lag < MostLagToMakeUp ? Math.Max(lag, 0) : 0); left > 0; left--)
        {
            var step = TransactionStep.Set(Encoding.UTF8.GetBytes($"{name}burst/{left % ExpiringKeys}"), default);
            var write = Transaction.Of(step with { TimeToLive = left <= ExpiringKeys ? dice.Between(100, 2_000) : 0 });
            route.Gateway.Tell(new ClientWrite(write, WriteRouting.Forward), new ReplyRef(static _ => { }));
        }
    }

    /// <summary>An operator moves a replica from time to time, even while the last move is under way.</summary>
    private void Move() => cluster.After(plan.Pace * dice.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(15)), () =>
    {
        if (isStopped)
        {
            return;
        }

        var machine = dice.Pick(cluster.Machines);
        if (machine.Process is { } process
            && process.Spaces.Table.Find(Prefix) is { } space
            && SpaceMembers.Wanted(space).Voters is { IsEmpty: false } members)
        {
            var (view, leaving) = (process.Views.Current, process.Spaces.Table.Leaving);
            var others = view.Members.Where(member => !members.Contains(member.Id) && !leaving.Contains(member.Id.Value)).ToArray();
            if (others.Length > 0)
            {
                var wanted = SpacePlacement.Move(view, space, members[dice.Below(members.Length)], dice.Pick(others).Id);
                process.TryServe(new ClientWrite(SpaceChanges.Move(space, wanted), WriteRouting.Forward), static _ => { });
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

        var machine = dice.Pick(cluster.Machines);
        if (machine.Process is { } process && process.Spaces.Table.Find(Prefix) is { IsEnding: false } space)
        {
            if (plan.HasBurst && process.Spaces.Find(space) is { } route)
            {
                WriteBurst(space, route);
            }

            process.TryServe(new ClientWrite(SpaceChanges.BeginEnd(space), WriteRouting.Forward), static _ => { });
            cluster.After(plan.Pace * dice.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20)), Create);
        }

        cluster.After(plan.Pace * dice.Between(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(60)), Delete);
    }

    private void GoOn(int client) => cluster.After(dice.Between(TimeSpan.Zero, LongestThinkTime), () =>
    {
        if (!isStopped)
        {
            var kind = dice.Chance(0.5) ? OperationKind.Read : dice.Chance(0.2) ? OperationKind.Delete : OperationKind.Set;
            Ask(client, dice.Pick(cluster.Machines), kind, dice.Below(Keys), _ => GoOn(client));
        }
    });

    private void Ask(int client, SimulatedMachine machine, OperationKind kind, int number, Action<bool> done)
    {
        var key = $"{name}{number}";
        var request = new Operation
        {
            Client = client,
            Key = key,
            Kind = kind,
            Value = kind == OperationKind.Set ? ++lastValue : null,
            Invoked = cluster.World.Now.Ticks,
        };
        var isOver = false;
        List<Operation>? history = null;
        void Finish(Operation? operation, bool isDone)
        {
            if (!isOver)
            {
                isOver = true;
                if (operation is not null)
                {
                    history!.Add(operation);
                }

                done(isDone);
            }
        }

        // This node does not know the space yet.
        if (machine.Process is not { } process
            || process.Spaces.Table.Find(Prefix) is not { } space
            || process.Spaces.Find(space) is not { } route)
        {
            Finish(null, isDone: false);
            return;
        }

        histories.TryAdd(space.Group, (space, []));
        history = histories[space.Group].Operations;
        var isDeleted = cluster.Running.Any(other => HasDropped(other, space.Group));
        route.Gateway.Tell(MessageOf(request), new ReplyRef(reply => cluster.After(TimeSpan.FromMicroseconds(100), () =>
        {
            var answered = Judge(request, reply);
            if (answered is not null && isDeleted)
            {
                throw new BrokenRuleException(
                    "a deleted space is never served",
                    $"{machine.Name} has answered {kind} of {key} in group {space.Group}, which group 0 had dropped before");
            }

            Finish(answered ?? (IsOpen(request, reply) ? request : null), answered is not null);
        })));
        cluster.After(Patience, () => Finish(kind == OperationKind.Read ? null : request, isDone: false));
    }

    /// <summary>Whether this node's table once contained the space and no longer does.</summary>
    private static bool HasDropped(SimulatedProcess process, uint group) => process.State is { } state
        && state.TryGet(SystemKeys.Spaces.Span, out var last)
        && BinaryPrimitives.ReadUInt32LittleEndian(last.Value.Span) >= group
        && state.Spaces.All.All(space => space.Group != group);

    private static object MessageOf(Operation request)
    {
        var key = Encoding.UTF8.GetBytes(request.Key);
        return request.Kind switch
        {
            OperationKind.Read => new ClientRead(key, ReadConsistency.Linearizable),
            OperationKind.Set => new ClientWrite(new SetCommand(key, ClientValue.Make(request.Value!.Value, 20)), WriteRouting.Forward),
            _ => new ClientWrite(new DeleteCommand(key), WriteRouting.Forward),
        };
    }

    private static bool IsOpen(Operation request, object reply) =>
        request.Kind != OperationKind.Read && reply is WriteOutcome { Error.Error: KevaError.OutcomeUnknown };

    /// <summary>Returns the operation with its answer; null if it was refused or its outcome is unknown.</summary>
    private Operation? Judge(Operation request, object reply) => reply switch
    {
        WriteOutcome { Error: null } write =>
            request with { Completed = cluster.World.Now.Ticks, StoreRevision = write.Revision, Existed = write.Existed },
        ReadOutcome { Error: null } read => request with
        {
            Completed = cluster.World.Now.Ticks,
            Value = read.Found ? ClientValue.Read(read.Value.Span) : null,
            StoreRevision = read.StoreRevision,
            ModRevision = read.Found ? read.ModRevision : null,
        },
        _ => null,
    };
}
