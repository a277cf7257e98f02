using System.Text;
using Keva.Store;
using Keva.Store.Checkpoints;

namespace Keva.Tests.Store;

public sealed class StateMachineLoaderTests
{
    private static StateMachine Filled(int seed, int commands, string family = "mixed")
    {
        var replica = new StoreReplica();
        var random = new Random(seed);
        for (var i = 0; i < commands; i++)
        {
            replica.ApplyRandom(random, family);
        }

        return replica.Machine;
    }

    private static LoadResult Load(StoreMetadata metadata, IEnumerable<KeyValueRecord> records)
    {
        var loader = new StateMachineLoader(metadata);
        foreach (var record in records)
        {
            loader.Add(record.View);
        }

        return loader.Complete();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(5000)]
    public void A_loaded_state_equals_the_saved_state_and_has_no_dirty_keys(int commands)
    {
        var original = Filled(1, commands);
        var loaded = Load(original.Describe(), original.From(default)).StateMachine!;

        loaded.CheckInvariants();
        Assert.Equal(original.Describe(), loaded.Describe());
        Assert.Equal(original.From(default), loaded.From(default));
        Assert.Equal(original.ContentBytes, loaded.ContentBytes);
        Assert.Equal(0, loaded.DirtyCount);
        Assert.Equal(original.AppliedIndex, loaded.TakeDelta().BaseIndex);
    }

    [Fact]
    public void The_loader_builds_valid_trees_at_leaf_and_branch_size_boundaries()
    {
        // 56 records fill a leaf of a built tree, 56 leaves a branch.
        foreach (var size in new[] { 1, 55, 56, 57, 112, 113, 1000, (56 * 56) - 1, 56 * 56, (56 * 56) + 1, (56 * 57) + 1, 20_000 })
        {
            var replica = new StoreReplica();
            for (var i = 0; i < size; i++)
            {
                replica.Set($"{i:d6}", "");
            }

            var loaded = Load(replica.Machine.Describe(), replica.Machine.From(default)).StateMachine!;
            loaded.CheckInvariants();
            Assert.Equal(size, loaded.Count);
            for (var i = 0; i < size; i += 7)
            {
                Assert.True(loaded.TryGet(Encoding.UTF8.GetBytes($"{i:d6}"), out _));
            }
        }
    }

    [Fact]
    public void A_loaded_state_machine_applies_commands_like_the_original()
    {
        var original = new StoreReplica(Filled(3, 3000));
        var loaded = new StoreReplica(Load(original.Machine.Describe(), original.Machine.From(default)).StateMachine!);
        var random = new Random(4);
        var sameRandom = new Random(4);
        for (var i = 0; i < 3000; i++)
        {
            original.ApplyRandom(random, "mixed");
            loaded.ApplyRandom(sameRandom, "mixed");
        }

        loaded.Machine.CheckInvariants();
        Assert.Equal(original.Machine.Describe(), loaded.Machine.Describe());
        Assert.Equal(original.Machine.LatestMark, loaded.Machine.LatestMark);
    }

    [Fact]
    public void Loading_at_a_marked_index_restores_the_state_hash_mark()
    {
        var replica = new StoreReplica();
        replica.Set("a", "1");
        while (replica.Machine.AppliedIndex < 1024)
        {
            replica.ApplyEmpty();
        }

        var loaded = Load(replica.Machine.Describe(), replica.Machine.From(default)).StateMachine!;
        Assert.Equal(replica.Machine.LatestMark, loaded.LatestMark);
    }

    [Fact]
    public void The_loader_detects_a_flipped_bit_in_any_record()
    {
        var original = Filled(5, 40, "shared beginnings");
        var records = original.From(default).ToArray();
        for (var position = 0; position < records.Length; position++)
        {
            var record = records[position];
            var key = record.Key.ToArray();
            var value = record.Value.ToArray();
            key[^1] ^= 0x40;
            Assert.NotEqual(
                LoadProblem.None,
                LoadWith(position, new RecordView(key, value, record.CreateRevision, record.ModRevision, record.Version)));
            key[^1] ^= 0x40;
            if (value.Length > 0)
            {
                value[0] ^= 1;
                Assert.Equal(
                    LoadProblem.HashMismatch,
                    LoadWith(position, new RecordView(key, value, record.CreateRevision, record.ModRevision, record.Version)));
                value[0] ^= 1;
            }

            Assert.Equal(
                LoadProblem.HashMismatch,
                LoadWith(position, new RecordView(key, value, record.CreateRevision, record.ModRevision, record.Version + 1)));
        }

        LoadProblem LoadWith(int position, RecordView changed)
        {
            var loader = new StateMachineLoader(original.Describe());
            for (var i = 0; i < records.Length; i++)
            {
                loader.Add(i == position ? changed : records[i].View);
            }

            return loader.Complete().Problem;
        }
    }

    [Fact]
    public void The_loader_detects_a_wrong_record_count_or_key_order()
    {
        var original = Filled(6, 200);
        var records = original.From(default).ToArray();
        var additional = KeyValueRecord.Create(new RecordView([0xf5], [], 1, 1, 1));

        Assert.Equal(LoadProblem.WrongRecordCount, Load(original.Describe(), records[1..]).Problem);
        Assert.Equal(LoadProblem.WrongRecordCount, Load(original.Describe(), records.Append(additional)).Problem);
        Assert.Equal(LoadProblem.KeyOutOfOrder, Load(original.Describe(), records.Prepend(records[0])).Problem);
        Assert.Equal(LoadProblem.KeyOutOfOrder, Load(original.Describe(), records.Reverse()).Problem);
    }

    [Fact]
    public void The_loader_detects_wrong_metadata()
    {
        var original = Filled(7, 200);
        var good = original.Describe();

        Assert.Equal(LoadProblem.HashMismatch, Load(good with { Revision = good.Revision + 1 }, original.From(default)).Problem);
        Assert.Equal(LoadProblem.HashMismatch, Load(good with { StateHash = good.StateHash + 1 }, original.From(default)).Problem);
        Assert.Equal(LoadProblem.MalformedRecord, Load(good with { Revision = 1 }, original.From(default)).Problem);
        foreach (var bad in new[]
        {
            good with { AppliedIndex = -1 }, good with { AppliedTerm = -1 },
            good with { Revision = -1 }, good with { RecordCount = -1 }, good with { AppliedIndex = 0 },
        })
        {
            Assert.Equal(LoadProblem.MalformedMetadata, Load(bad, original.From(default)).Problem);
        }
    }

    [Fact]
    public void The_loader_stops_at_a_malformed_record_and_reports_the_record_number()
    {
        var original = Filled(8, 200);
        var loader = new StateMachineLoader(original.Describe());
        var first = original.From(default).First();
        Assert.True(loader.Add(first.View));

        Assert.False(loader.Add(new RecordView([], [], 1, 1, 1)));
        Assert.False(loader.Add(original.From(default).ElementAt(1).View));

        var result = loader.Complete();
        Assert.Equal(LoadProblem.MalformedRecord, result.Problem);
        Assert.Contains("Record 1 ", result.Detail, StringComparison.Ordinal);
        Assert.Null(result.StateMachine);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(100_000)]
    public void Batch_loading_gives_the_same_state_regardless_of_copy_order(int atOnce)
    {
        var original = Filled(9, 3000);
        var loader = new StateMachineLoader(original.Describe());
        foreach (var records in original.From(default).Chunk(atOnce))
        {
            Assert.True(loader.Add(records.Length, i => records[i].View, LastFirst));
        }

        var loaded = loader.Complete().StateMachine!;
        loaded.CheckInvariants();
        Assert.Equal(original.Describe(), loaded.Describe());
        Assert.Equal(original.From(default), loaded.From(default));
    }

    [Fact]
    public void Batch_loading_detects_malformed_and_duplicate_records()
    {
        var original = Filled(10, 200);
        var records = original.From(default).ToArray();

        Assert.Equal(LoadProblem.MalformedRecord, LoadWith(() => new RecordView([], [], 1, 1, 1)));
        Assert.Equal(LoadProblem.KeyOutOfOrder, LoadWith(() => records[4].View));

        LoadProblem LoadWith(Func<RecordView> fifth)
        {
            var loader = new StateMachineLoader(original.Describe());
            Assert.False(loader.Add(records.Length, i => i == 5 ? fifth() : records[i].View, LastFirst));
            Assert.False(loader.Add(1, i => records[i].View, LastFirst));
            return loader.Complete().Problem;
        }
    }

    private static void LastFirst(int number, Action<int> work)
    {
        for (var i = number - 1; i >= 0; i--)
        {
            work(i);
        }
    }
}
