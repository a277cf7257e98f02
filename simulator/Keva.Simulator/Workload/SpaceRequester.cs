using System.Buffers.Binary;
using System.Text;
using Keva.Linearizability;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Simulator.Rules;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;

namespace Keva.Simulator.Workload;

/// <summary>
/// Reads, sets and deletes the keys of one prefix through the service layer, and keeps a history for each space that has had the prefix.
/// Some reads are lists or transactions over several groups. Some writes are repeated with an idempotency key.
/// </summary>
internal sealed class SpaceRequester(SimulatedCluster cluster, SeededRandom random, string name)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    private readonly byte[] prefix = Encoding.UTF8.GetBytes(name);
    private readonly SortedDictionary<uint, (Space Space, List<Operation> Operations)> histories = [];

    // Writes that the router may have sent on to a later space with the same prefix.
    private readonly List<(uint Group, Operation Write)> strays = [];

    public IEnumerable<(Space Space, List<Operation> Operations)> Histories => histories.Values.Select(history => (
        history.Space,
        history.Operations.Concat(strays.Where(stray => stray.Group <= history.Space.Group).Select(stray => stray.Write)).ToList()));

    /// <summary>The last read or write that was answered.</summary>
    public Operation? LastDone { get; private set; }

    public void Ask(int client, SimulatedMachine machine, OperationKind kind, int key, Action<Answer> done)
    {
        if (machine.Process?.Spaces.Table.Find(prefix) is not { } space)
        {
            done(Answer.Refused);
            return;
        }

        var request = new Operation
        {
            Client = client,
            Key = $"{name}{key}",
            Kind = kind,
            Value = kind == OperationKind.Set ? cluster.History.NextValue() : null,
            Invoked = cluster.World.Now.Ticks,
        };
        histories.TryAdd(space.Group, (space, []));
        Send(machine, space.Group, request, MessageOf(request), isRepeated: false, done);
    }

    /// <summary>Whether this node's table once contained the space and no longer does.</summary>
    private static bool HasDropped(SimulatedProcess process, uint group) =>
        process.State is { } state
        && state.TryGet(SystemKeys.Spaces.Span, out var last)
        && BinaryPrimitives.ReadUInt32LittleEndian(last.Value.Span) >= group
        && state.Spaces.All.All(space => space.Group != group);

    private static Operation Found(Operation read, ReadOnlyMemory<byte> value, long revision) =>
        read with { Value = ClientValue.Read(value.Span), ModRevision = revision };

    private bool Knows(SimulatedProcess? process, uint group) => process?.Spaces.Table.Find(prefix)?.Group == group;

    private void Send(SimulatedMachine machine, uint group, Operation request, object message, bool isRepeated, Action<Answer> done)
    {
        var (process, isOver) = (machine.Process, false);
        var isDeleted = cluster.Running.Any(other => HasDropped(other, group));
        if (Knows(process, group) && process!.TryServe(message, reply => cluster.After(TimeSpan.FromMicroseconds(100), () => End(reply))))
        {
            cluster.After(Timeout, () => End(reply: null));
        }
        else
        {
            Fail(isOpen: isRepeated, mayStray: false);
        }

        void End(object? reply)
        {
            if (isOver)
            {
                return;
            }

            isOver = true;
            var isUnknown = reply is WriteOutcome { Error.Error: KevaError.OutcomeUnknown };
            var isRepeatable = !isRepeated && message is ClientWrite { Command: Transaction { IdempotencyKey.IsEmpty: false } };
            if (reply is null || !Knows(process, group))
            {
                Fail(isOpen: true, mayStray: true);
            }
            else if (isRepeatable && (isUnknown || (reply is WriteOutcome { Error: null } && random.Chance(0.3))))
            {
                // In the second case, the answer was lost on its way to the client.
                Send(random.Pick(cluster.Machines), group, request, message, isRepeated: true, done);
            }
            else if (WithReply(request with { Completed = cluster.World.Now.Ticks }, reply) is { } answered)
            {
                Rule.Require(!isDeleted, "a deleted space is never served", $"{process} has served {request.Key} in group {group}");
                histories[group].Operations.Add(LastDone = answered);
                done(Answer.Done);
            }
            else
            {
                Fail(isOpen: isUnknown || isRepeated, mayStray: false);
            }
        }

        void Fail(bool isOpen, bool mayStray)
        {
            if (request.Kind != OperationKind.Read && mayStray)
            {
                strays.Add((group, request));
            }
            else if (request.Kind != OperationKind.Read && isOpen)
            {
                histories[group].Operations.Add(request);
            }

            done(isOpen ? Answer.None : Answer.Refused);
        }
    }

    private object MessageOf(Operation request)
    {
        var key = Encoding.UTF8.GetBytes(request.Key);
        var value = ClientValue.Make(request.Value ?? 0, 20);

        // After the healing, a request must depend on nothing but its node and its space.
        return (request.Kind, cluster.IsHealed ? -1 : random.Below(5)) switch
        {
            (OperationKind.Read, 0) =>
                new ClientListing(new KeyRange { Prefix = prefix[..1], WithValues = true, Limit = 1000 }, ReadConsistency.Linearizable),
            (OperationKind.Read, 1) => Write(new Transaction([], [TransactionStep.Get("k0"u8.ToArray()), TransactionStep.Get(key)], [])),
            (OperationKind.Read, _) => new ClientRead(key, ReadConsistency.Linearizable),
            (OperationKind.Set, 0 or 1) =>
                Write(Transaction.Of(TransactionStep.Set(key, value)) with { IdempotencyKey = (byte[])[.. prefix, .. value] }),
            (OperationKind.Set, _) => Write(new SetCommand(key, value)),
            _ => Write(new DeleteCommand(key)),
        };

        static ClientWrite Write(ICommand command) => new(command, WriteRouting.Forward);
    }

    /// <summary>Returns the operation with its answer; null for an error. A read of several groups has no single revision.</summary>
    private static Operation? WithReply(Operation request, object reply) => reply switch
    {
        WriteOutcome { Error: null, Transaction.Steps: [_, var one] } => one.IsNone ? request : Found(request, one.Value, one.ModRevision),
        WriteOutcome { Error: null } write =>
            request with { StoreRevision = write.Revision, Existed = write.Transaction is null ? write.Existed : null },
        ReadOutcome { Error: null } read =>
            (read.Found ? Found(request, read.Value, read.ModRevision) : request) with { StoreRevision = read.StoreRevision },
        ListOutcome { Error: null } page => page.Keys
            .Where(listed => ClientValue.KeyText(listed.Key.Span) == request.Key)
            .Select(listed => Found(request, listed.Value, listed.ModRevision))
            .SingleOrDefault(request),
        _ => null,
    };
}
