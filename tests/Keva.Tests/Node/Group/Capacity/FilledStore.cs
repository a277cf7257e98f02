using System.Text;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Tests.Node.Group.Capacity;

/// <summary>A state machine with a clock, and the commands that tests of capacity need.</summary>
internal sealed class FilledStore
{
    public const long Now = 1_000_000;

    public StateMachine State { get; } = new();

    public IEnumerable<string> Keys => State.From(default)
        .Where(record => !SystemKeys.Contains(record.Key.Span))
        .Select(record => Encoding.UTF8.GetString(record.Key.Span));

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static TransactionStep Set(string key, int valueBytes) => TransactionStep.Set(Bytes(key), new byte[valueBytes]);

    public static TransactionStep Delete(string key) => TransactionStep.Delete(Bytes(key));

    public static TransactionStep OpenSession(UInt128 session) =>
        TransactionStep.Set(SystemKeys.Session(session), new byte[sizeof(long)]) with { TimeToLive = 60_000 };

    public static byte[] Command(params TransactionStep[] steps) => CommandCodec.Encode(default, new Transaction([], [.. steps], []));

    public List<KeyChange> Do(params TransactionStep[] steps) => Apply(Command(steps));

    public List<KeyChange> Apply(ReadOnlyMemory<byte> payload)
    {
        var changes = new List<KeyChange>();
        var stamped = CommandCodec.DependsOnTime(payload) ? CommandCodec.WithTime(payload, Now) : payload;
        State.Apply(State.AppliedIndex + 1, 1, stamped, changes);
        return changes;
    }
}
