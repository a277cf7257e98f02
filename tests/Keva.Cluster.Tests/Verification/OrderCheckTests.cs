using Keva.Cli.Commands.Verification;

namespace Keva.Cluster.Tests.Verification;

public sealed class OrderCheckTests
{
    [Theory]
    [InlineData("11", true, 1, false)]
    [InlineData("10", true, 0, true)]
    [InlineData("9", false, 0, false)]
    [InlineData("11", false, 0, false)]
    public void Only_a_node_that_confirms_the_header_must_keep_the_order(string revision, bool confirms, int ordered, bool isBroken)
    {
        var check = new OrderCheck([], TimeProvider.System);
        using var answer = new HttpResponseMessage { Headers = { { "Keva-Revision", revision } } };
        if (confirms)
        {
            answer.Headers.Add("Keva-After", "10");
        }

        check.Record("key", "host1", answer);

        Assert.Equal(ordered, check.OrderedWrites);
        Assert.Equal(isBroken, new RunEvidence([]) { OrderContradiction = check.Contradiction }.Verdict == RunVerdict.Broken);
    }
}
