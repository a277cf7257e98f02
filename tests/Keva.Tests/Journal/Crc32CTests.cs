using Keva.Journal.Storage;

namespace Keva.Tests.Journal;

public sealed class Crc32CTests
{
    [Theory]
    [InlineData(12_287)]
    [InlineData(12_288)]
    [InlineData(12_289)]
    [InlineData(100_003)]
    public void A_long_input_has_the_same_checksum_as_its_bytes_one_by_one(int length)
    {
        var bytes = new byte[1 + length];
        new Random(length).NextBytes(bytes);

        var expected = bytes.Skip(1).Aggregate(17U, (checksum, next) => Crc32C.Append(checksum, [next]));

        Assert.Equal(expected, Crc32C.Append(17, bytes.AsSpan(1)));
    }
}
