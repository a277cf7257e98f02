using System.Text;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Node.Group.State;
using Keva.Raft;
using Keva.Store;

namespace Keva.Tests.Node.Backups.Files;

public sealed class RewoundSnapshotTests
{
    private const long Revision = 100;

    private static readonly EntryId Applied = new(new LogIndex(7), new Term(2));

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 1)]
    [InlineData(8, 2)]
    [InlineData(30_000, 700)]
    public async Task A_rewound_snapshot_shows_the_keys_as_of_the_earlier_revision(int keyCount, int chunk)
    {
        for (var seed = 0; seed < (keyCount > 100 ? 2 : 200); seed++)
        {
            var random = new Random(seed);
            var then = Enumerable.Range(0, keyCount).Where(_ => random.Next(2) == 0).Select(KeyOf).ToArray();
            var present = then.ToDictionary(key => key, key => RecordOf(key, revision: 1, version: 1), StringComparer.Ordinal);
            var earlier = new UndoRecords(Revision, Applied);
            for (var revision = Revision + 1; revision <= Revision + keyCount; revision++)
            {
                earlier.Add([Change(present, KeyOf(random.Next(keyCount)), revision, deletes: random.Next(2) == 0)]);
            }

            var later = new FakeSnapshot([.. present.Keys.Order(StringComparer.Ordinal)], chunk, Revision + keyCount);
            using var snapshot = new RewoundSnapshot(later, earlier);

            var records = await RecordsOfAsync(snapshot);
            Assert.True(earlier.IsComplete);
            Assert.Equal((Revision, Applied), (snapshot.Metadata.Revision, snapshot.Metadata.Applied));
            Assert.Equal(then, records.Select(record => Encoding.UTF8.GetString(record.Key.Span)), StringComparer.Ordinal);
            Assert.All(records, record => Assert.Equal(1, record.ModRevision));
        }
    }

    [Fact]
    public void A_rewind_is_incomplete_if_a_change_lacks_its_previous_record()
    {
        var earlier = new UndoRecords(Revision, Applied);

        earlier.Add([new KeyChange(KeyChangeKind.Set, Revision + 1, RecordOf("a", Revision + 1, version: 2))]);

        Assert.False(earlier.IsComplete);
    }

    private static string KeyOf(int number) => FormattableString.Invariant($"k{number:000000}");

    private static KeyValueRecord RecordOf(string key, long revision, long version) =>
        KeyValueRecord.Create(new RecordView(Encoding.UTF8.GetBytes(key), default, createRevision: 1, revision, version));

    private static KeyChange Change(Dictionary<string, KeyValueRecord> present, string key, long revision, bool deletes)
    {
        if (present.Remove(key, out var previous) && deletes)
        {
            return new KeyChange(KeyChangeKind.Deleted, revision, KeyValueRecord.KeyOnly(previous.KeySpan)) { Previous = previous };
        }

        present[key] = RecordOf(key, revision, previous.IsNone ? 1 : previous.Version + 1);
        return new KeyChange(KeyChangeKind.Set, revision, present[key]) { Previous = previous };
    }

    private static async Task<List<CheckpointRecord>> RecordsOfAsync(RewoundSnapshot snapshot)
    {
        var records = new List<CheckpointRecord>();
        CheckpointChunk? read = null;
        for (var number = 0; read is not { IsLast: true }; number++)
        {
            var done = new TaskCompletionSource<ChunkReading>(TaskCreationOptions.RunContinuationsAsynchronously);
            snapshot.Read(number, done.SetResult);
            read = (await done.Task).Chunk!;
            Assert.True(number == 0 || read.Records.Length > 0);
            records.AddRange(read.Records);
        }

        return records;
    }
}
