using System.Buffers;
using Keva.Extensions.Caching;

namespace Keva.Tests.Extensions;

public sealed class CacheEntryTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    [Fact]
    public void An_entry_is_read_as_it_was_written()
    {
        CacheLifetime[] lifetimes =
            [new(TimeSpan.FromMinutes(1), Now + TimeSpan.FromHours(1), Now), new(TimeSpan.FromMinutes(1), null, Now)];
        Assert.All(lifetimes, lifetime =>
        {
            var read = CacheEntry.Read(CacheEntry.Write(lifetime, new ReadOnlySequence<byte>([1, 2])));
            Assert.Equal(lifetime, read?.Lifetime);
            Assert.Equal([1, 2], read?.Value.ToArray());
        });
    }

    [Fact]
    public void A_malformed_entry_is_a_cache_miss()
    {
        Assert.Null(CacheEntry.Read(default));
        Assert.Null(CacheEntry.Read("text of somebody"u8.ToArray()));
        Assert.Null(CacheEntry.Read(new byte[] { 1, 2, 3 }));
        Assert.Null(CacheEntry.Read(Enumerable.Repeat((byte)0xff, 40).Prepend((byte)1).ToArray()));
    }
}
