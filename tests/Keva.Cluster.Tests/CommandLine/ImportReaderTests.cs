using System.Text;
using Keva.Cli.Commands.ImportExport;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>
/// Fuzzes the reader from a fixed seed. It must read each input, or refuse it with the one exception that gives the position.
/// </summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class ImportReaderTests
{
    private const int Tries = 20_000;

    private static readonly byte[][] Samples =
    [
        "{\"key\":\"a\",\"val\":\"1\",\"ttl\":\"5s\"}\n{\"key\":\"\\u043a\",\"val64\":\"/wA=\"}\n"u8.ToArray(),
        "[{\"key\":\"a\",\"flags\":1,\"value\":\"aGVsbG8=\"},{\"Key\":\"b\",\"Value\":null}]"u8.ToArray(),
        "{\"header\":{\"revision\":1},\"kvs\":[{\"key\":\"YQ==\",\"mod_revision\":1,\"value\":\"YQ==\"}],\"more\":true,\"count\":1}"u8
            .ToArray(),
        ("{\"revision\":8,\"keys\":[{\"key\":\"a\",\"revision\":7,\"created\":7,\"version\":1,\"size\":5,"u8
            + "\"val\":\"hello\"}],\"more\":false}"u8).ToArray(),
    ];

    private static readonly byte[][] Fragments =
    [
        .. "{ } [ ] , : \" \\ null true 1 \\ud800 \"key\" \"kvs\": \"val\": \"value\" \"mod_revision\" \u00ff".Split(' ')
            .Select(Encoding.UTF8.GetBytes),
        [0],
        [0xff, 0xfe],
    ];

    [Fact]
    public async Task A_value_in_base64_may_have_unused_bits() => Assert.Equal(
        await ReadAsync("""{"key":"a","val":"A"}"""u8.ToArray(), chunkBytes: 100),
        await ReadAsync("""{"key":"a","val64":"QR=="}"""u8.ToArray(), chunkBytes: 100));

    [Theory]
    [InlineData("""{"key":"YQ==","mod_revision":1,"lease":7}""")]
    [InlineData("""{"Key":"a","Flags":0,"Value":"YQ==","Session":"adf4238a"}""")]
    [InlineData("""{"key":"a","val":"1","revision":7,"session":true}""")]
    public async Task A_key_with_a_lease_or_a_session_is_refused(string line) => Assert.Contains(
        "would become permanent",
        Assert.Single(await ReadAsync(Encoding.UTF8.GetBytes(line), chunkBytes: 100)),
        StringComparison.Ordinal);

    [Fact]
    public async Task A_fuzzed_file_either_parses_or_fails_with_an_import_error()
    {
        var random = new Random(17);
        var (read, refused) = (0, 0);
        for (var i = 0; i < Tries; i++)
        {
            var input = Samples[random.Next(Samples.Length)].ToList();
            for (var change = random.Next(4); change > 0; change--)
            {
                var at = random.Next(input.Count + 1);
                switch (random.Next(4))
                {
                    case 0:
                        input.RemoveRange(at, Math.Min(random.Next(9), input.Count - at));
                        break;
                    case 1 when at < input.Count:
                        input[at] ^= (byte)(1 << random.Next(8));
                        break;
                    case 2:
                        input.InsertRange(at, input.GetRange(0, random.Next(input.Count)));
                        break;
                    default:
                        input.InsertRange(at, Fragments[random.Next(Fragments.Length)]);
                        break;
                }
            }

            try
            {
                await ReadAsync([.. input], random.Next(1, 40));
                read++;
            }
            catch (ImportException exception)
            {
                Assert.NotEmpty(exception.Message);
                refused++;
            }
        }

        Assert.InRange(read, Tries / 10, Tries);
        Assert.InRange(refused, Tries / 10, Tries);
    }

    [Theory]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public async Task UTF16_without_a_byte_order_mark_is_refused_with_the_cause(string encoding)
    {
        var file = Encoding.GetEncoding(encoding).GetBytes("""{"key":"a","val":"1"}""");
        var refusal = await Assert.ThrowsAsync<ImportException>(() => ReadAsync(file, chunkBytes: 100));
        Assert.Contains("UTF-16 without a byte order mark", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reading_a_file_byte_by_byte_gives_the_same_records()
    {
        foreach (var sample in Samples)
        {
            var whole = await ReadAsync(sample, sample.Length);
            Assert.NotEmpty(whole);
            Assert.Equal(whole, await ReadAsync(sample, 1));
        }
    }

    private static async Task<List<string>> ReadAsync(byte[] file, int chunkBytes)
    {
        var keys = new List<string>();
        await foreach (var entry in new ImportReader(await TextInput.DecodeAsync(new SlowStream(file, chunkBytes), "it", default))
            .ReadAsync(default))
        {
            keys.Add($"{entry.Key}={Convert.ToHexString(entry.Value)} {entry.TimeToLive} {entry.Problem}");
        }

        return keys;
    }

    /// <summary>Gives a few bytes at a time.</summary>
    private sealed class SlowStream(byte[] bytes, int chunkBytes) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(buffer.Length, chunkBytes)], cancellationToken);
    }
}
