using Keva.Node.Gateway;

namespace Keva.Tests.Spreading;

public sealed class MoverRetryTests
{
    [Theory]
    [InlineData(KevaError.Busy)]
    [InlineData(KevaError.DiskFull)]
    [InlineData(KevaError.StoreFull)]
    public void A_mover_that_is_refused_at_any_step_waits_before_it_asks_again_and_finishes_later(KevaError error)
    {
        const int Steps = 12;
        for (var step = 0; step < Steps; step++)
        {
            var cluster = new MovingCluster();
            cluster.Route(MovingCluster.Set("a", "b", "c", "d"));
            cluster.Spread(parts: 2);
            var looks = 0;
            cluster.RunUntil(() => looks++ == step);
            cluster.Look();

            // At first, the mover may go on with other requests: it reopens the slice, or reports the obstacle.
            for (var refusals = 0; refusals < 3; refusals++)
            {
                cluster.RefuseAll(new KevaFailure(error, "refused"));
            }

            Assert.Empty(cluster.UnderWay);
            cluster.Settle();
            Assert.Equal(4, cluster.Records.Length);
        }
    }
}
