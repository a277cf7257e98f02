using Keva.Node.Http.Server;
using Keva.Raft;

namespace Keva.Tests.Node.Http;

public sealed class ByteQuotaTests
{
    [Fact]
    public void TryTake_takes_bytes_only_if_they_fit_in_the_quota()
    {
        var quota = new ByteQuota(10);

        Assert.True(quota.TryTake(4));
        Assert.False(quota.TryTake(7));
        Assert.False(quota.TryTake(long.MaxValue));
        Assert.True(quota.TryTake(6));
        Assert.Equal(10, quota.Taken);
        quota.GiveBack(6);
        Assert.True(quota.TryTake(5));
    }

    [Fact]
    public void Returning_more_bytes_than_were_taken_violates_an_invariant()
    {
        var quota = new ByteQuota(10);
        Assert.True(quota.TryTake(4));

        Assert.Throws<InvariantViolationException>(() => quota.GiveBack(5));
    }

    [Fact]
    public void Many_threads_never_take_more_than_the_limit_together()
    {
        var quota = new ByteQuota(100);
        Parallel.For(0, 8, seed =>
        {
            var random = new Random(seed);
            for (var i = 0; i < 20_000; i++)
            {
                var bytes = random.Next(60);
                if (quota.TryTake(bytes))
                {
                    Assert.InRange(quota.Taken, bytes, 100);
                    quota.GiveBack(bytes);
                }
            }
        });

        Assert.Equal(0, quota.Taken);
    }
}
