using Keva.Client;
using Keva.Client.Requests.Writes;
using Keva.Store;
using Keva.Store.Backups;
using Keva.Store.Batches;
using Keva.Store.Commands;

namespace Keva.Tests.Store;

public sealed class WriteBatchTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Watchers_and_backups_get_the_same_changes_from_a_batch_as_from_an_entry_for_each_call(int seed)
    {
        var random = new Random(seed);
        List<KevaTransaction> calls = [.. Enumerable.Range(0, WriteBatchCodec.MaxCalls).Select(_ => DrawCall(random))];
        var batch = WriteBatchCodec.Decode(EntryFormat.Write(calls))! with { IdempotencyKey = "once"u8.ToArray() };

        var shared = ChangesOf([batch]);

        Assert.Equal(ChangesOf(batch.Calls), shared);
        Assert.Equal(shared, ChangesOf([batch, batch]));
        Assert.Contains(shared, change => change.StartsWith(nameof(ChangeKind.Renewed), StringComparison.Ordinal));
    }

    private static KevaTransaction DrawCall(Random random)
    {
        KevaCondition[] conditions = random.Next(3) == 0 ? [KevaCondition.Exists($"{random.Next(5)}")] : [];
        return new KevaTransaction { If = conditions, Then = [DrawCommand(random), DrawCommand(random)], Else = [DrawCommand(random)] };
    }

    private static KevaCommand DrawCommand(Random random)
    {
        var key = $"{random.Next(5)}";
        return random.Next(7) switch
        {
            0 => KevaCommand.Set(key, "text"),
            1 => KevaCommand.Set(key, "7", TimeSpan.FromHours(1)),
            2 => KevaCommand.Increment(key, random.Next(10)),
            3 => KevaCommand.Touch(key, TimeSpan.FromMinutes(random.Next(1, 100))),
            4 => KevaCommand.Delete(key),
            5 => KevaCommand.Set(key, "8", KevaClient.KeepTimeToLive),
            _ => KevaCommand.Get(key),
        };
    }

    private static List<string> ChangesOf(IEnumerable<ICommand> commands)
    {
        var state = new StateMachine();
        var saved = new SavedChanges();
        var recorder = new ChangeRecorder(saved, group: 0);
        List<KeyChange> watched = [];
        foreach (var command in commands)
        {
            state.ApplyRecorded(state.AppliedIndex + 1, term: 1, command.Encode(default), watched, recorder);
        }

        var events = watched.Select(change => $"{change.Kind} {change.Revision} {Convert.ToHexString(change.Record.KeySpan)}");
        return [.. saved.All, .. events];
    }

    private sealed class SavedChanges : IChangeSink
    {
        public List<string> All { get; } = [];

        public void Add(long index, in Change change)
        {
            // A batch is one log entry, so only its positions differ.
            if (change.Kind != ChangeKind.Applied)
            {
                var (key, value) = (Convert.ToHexString(change.Key), Convert.ToHexString(change.Value));
                All.Add($"{change.Kind} {change.Revision} {key} {value} {change.EndsAt}");
            }
        }

        public void Break(long index) => All.Add("break");
    }
}
