using System.Text;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Store.Layouts;

namespace Keva.Tests.Node.Backups.Files;

public sealed class MergedSnapshotTests
{
    [Theory]
    [InlineData("a b c", "", "a b c")]
    [InlineData("a d", "b/:b/1,b/2", "a b/1 b/2 d")]
    [InlineData("", "b/:b/1", "b/1")]
    [InlineData("", "b/:", "")]
    [InlineData("a", "b/: c/:c/1,c/2,c/3", "a c/1 c/2 c/3")]
    [InlineData("b d e", "a/:a/1 c/:c/1 f/:f/1", "a/1 b c/1 d e f/1")]
    public void The_records_of_all_groups_come_in_the_order_of_their_keys(string cluster, string spaces, string expected)
    {
        foreach (var chunk in (int[])[1, 2, 10])
        {
            using var snapshot = new MergedSnapshot(
                [
                    ("", new FakeSnapshot(Split(cluster, ' '), chunk, revision: 3)),
                    .. Split(spaces, ' ').Select(space => space.Split(':')).Select(space => Group(space[0], Split(space[1], ','), chunk)),
                ],
                layout: null);

            Assert.Equal(Split(expected, ' '), KeysOf(snapshot));
            Assert.Equal(spaces.Length > 0 ? 9 : 3, snapshot.Metadata.Revision);
        }
    }

    [Fact]
    public void A_merged_snapshot_takes_each_key_only_from_the_group_that_owns_it()
    {
        var rules = new LayoutRules([new LayoutRule("", Home.Spread(2))]);
        var layout = new Layout(5, rules.Map, rules);
        string[] keys = [.. Enumerable.Range(10_000, 20_000).Select(number => FormattableString.Invariant($"k{number}"))];
        var deleted = keys.First(key => layout.OwnerOf(Encoding.UTF8.GetBytes(key)) == "part:1");

        using var snapshot = new MergedSnapshot(
            [Group("", keys, 700), Group("part:0", keys, 100), Group("part:1", [.. keys.Where(key => key != deleted)], 333)], layout);

        Assert.Equal(keys.Where(key => key != deleted), KeysOf(snapshot), StringComparer.Ordinal);
    }

    private static (string Name, ICheckpointSnapshot Snapshot) Group(string name, string[] keys, int chunk) =>
        (name, new FakeSnapshot(keys, chunk, revision: 9));

    private static List<string> KeysOf(MergedSnapshot snapshot)
    {
        var keys = new List<string>();
        CheckpointChunk? read = null;
        for (var number = 0; read is not { IsLast: true }; number++)
        {
            read = null;
            snapshot.Read(number, reading => read = reading.Chunk);
            Assert.True(read!.IsLast || read.Records.Length > 0);
            keys.AddRange(read.Records.Select(record => Encoding.UTF8.GetString(record.Key.Span)));
        }

        return keys;
    }

    private static string[] Split(string text, char separator) => text.Split(separator, StringSplitOptions.RemoveEmptyEntries);
}
