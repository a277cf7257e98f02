using Keva.Raft;
using Keva.Raft.Log;

namespace Keva.Tests.Raft;

public sealed class BatchBuilderTests
{
    [Theory]
    [InlineData("100 100 100", "3")]
    [InlineData("40000 40000 40000 40000 40000 40000 40000", "6 1")]
    [InlineData("65536 65536 65536", "1 1 1")]
    [InlineData("30 65536 30 65536", "3 1")]
    [InlineData("2000 65536 2000 2000", "1 1 2")]
    [InlineData("300000 1", "1 1")]
    public void A_large_entry_shares_its_batch_only_with_a_few_bytes(string payloadBytes, string entriesPerBatch)
    {
        var builder = new BatchBuilder();
        var counts = new List<int>();
        foreach (var size in payloadBytes.Split(' '))
        {
            var entry = new LogEntry(new LogIndex(1), new Term(1), EntryKind.Command, new byte[int.Parse(size, provider: null)]);
            if (!builder.HasRoomFor(entry, maxBytes: 256 * 1024))
            {
                counts.Add(builder.Take().Length);
            }

            builder.Add(entry);
        }

        counts.Add(builder.Take().Length);
        Assert.Equal(entriesPerBatch, string.Join(' ', counts));
    }
}
