using System.Text;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups;

namespace Keva.Tests.Copies;

public sealed class SnapshotWithSpacesTests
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
            var snapshot = new SnapshotWithSpaces(
                new ListedSnapshot(Split(cluster, ' '), chunk, revision: 3),
                [.. Split(spaces, ' ')
                    .Select(space => space.Split(':'))
                    .Select(space =>
                        ((ReadOnlyMemory<byte>)Bytes(space[0]),
                            (ICheckpointSnapshot)new ListedSnapshot(Split(space[1], ','), chunk, revision: 9)))]);
            var keys = new List<string>();
            CheckpointChunk? read = null;
            for (var number = 0; read is not { IsLast: true }; number++)
            {
                snapshot.Read(number, reading => read = reading.Chunk);
                Assert.True(number <= 20 && (read!.IsLast || read.Records.Length > 0));
                keys.AddRange(read.Records.Select(record => Encoding.UTF8.GetString(record.Key.Span)));
            }

            Assert.Equal(Split(expected, ' '), keys);
            Assert.Equal(spaces.Length > 0 ? 9 : 3, snapshot.Metadata.Revision);
            Assert.Equal(keys.Count, snapshot.RecordCount);
        }
    }

    private static string[] Split(string text, char separator) => text.Split(separator, StringSplitOptions.RemoveEmptyEntries);

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
