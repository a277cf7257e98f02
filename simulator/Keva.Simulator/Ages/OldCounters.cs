using System.Reflection;
using Akka.Actor;
using Keva.Client.Requests;
using Keva.Node.Group.Requests;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing.Merging;
using Keva.Node.Routing.Rounds;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Serf;
using Keva.Simulator.Plans;
using Keva.Store;

namespace Keva.Simulator.Ages;

/// <summary>
/// Raises the counters that exist only in a process's memory. No file can give them a high value, and the product has no hook for that, so
/// this class uses reflection. Counters that begin at a random 62-bit number need no help.
/// </summary>
internal static class OldCounters
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly PropertyInfo ActorOfCell = typeof(ActorCell).GetProperty("Actor", Members)!;

    private static readonly Dictionary<Type, string> Counters = new()
    {
        [typeof(WriteTracker<>)] = "lastSequence",
        [typeof(ReadTracker<>)] = "lastBatch",
        [typeof(PersistQueue)] = "lastSequence",
        [typeof(RaftState)] = "probes",
        [typeof(KeyValueMap)] = "<ChangeStamp>k__BackingField",
        [typeof(HostedSpaces)] = "ticks",
        [typeof(WatchMergeActor)] = "ticks",
        [typeof(RoundsActor)] = "checks",
        [TypeOfSerf("LamportClock")] = "<Time>k__BackingField",
        [TypeOfSerf("Swim.AckWaiters")] = "lastSequenceNumber",
        [TypeOfSerf("Swim.StreamTable")] = "lastStream",
        [typeof(IdempotencyKeySource)] = "last",
    };

    /// <summary>The types that have such a counter.</summary>
    public static IReadOnlyCollection<Type> Owners => Counters.Keys;

    /// <summary>Returns the actor and all its descendants, as far as they have been constructed.</summary>
    public static IEnumerable<object> ActorsOf(IActorRef top)
    {
        var actor = (ActorRefWithCell)top;
        var own = actor.Underlying is ActorCell cell ? ActorOfCell.GetValue(cell) : null;
        return actor.Children.SelectMany(ActorsOf).Append(own).OfType<object>();
    }

    /// <summary>Raises the counters that can be reached through the fields of these objects. Returns the counters' owners.</summary>
    public static IReadOnlyList<Type> Raise(IEnumerable<object> roots, long value)
    {
        var owners = new List<Type>();
        foreach (var part in PartsOf(roots))
        {
            var type = part.GetType();
            var owner = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
            if (Counters.TryGetValue(owner, out var name))
            {
                var field = type.GetField(name, Members) ?? throw new MissingFieldException(owner.Name, name);
                field.SetValue(part, ValueFor(field.FieldType, value));
                owners.Add(owner);
            }
        }

        return owners;
    }

    // A counter of 32 bits gets the same distance from the value at which it wraps.
    private static object ValueFor(Type type, long value)
    {
        var distance = AgePlan.LimitAbove(value) - value;
        return Type.GetTypeCode(type) switch
        {
            TypeCode.Int32 => (object)(int)((1L << 31) - distance),
            TypeCode.UInt32 => (uint)((1L << 32) - distance),
            TypeCode.UInt64 => (ulong)value,
            _ => value,
        };
    }

    private static HashSet<object> PartsOf(IEnumerable<object> roots)
    {
        var found = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var waiting = new Stack<object?>(roots);
        while (waiting.TryPop(out var next))
        {
            if (next is not null && IsOfProduct(next.GetType()) && found.Add(next))
            {
                foreach (var field in next.GetType().GetFields(Members).Where(field => !field.FieldType.IsValueType))
                {
                    waiting.Push(field.GetValue(next));
                }
            }
        }

        return found;
    }

    // The simulator's own objects lead to the other processes.
    private static bool IsOfProduct(Type type) =>
        type.Namespace?.StartsWith("Keva.", StringComparison.Ordinal) == true && type.Assembly != typeof(OldCounters).Assembly;

    private static Type TypeOfSerf(string name) => typeof(SerfNode).Assembly.GetType($"Keva.Serf.{name}", throwOnError: true)!;
}
