using Keva.Api;
using Keva.Cli.Commands.Restarts;
using Keva.Tests;

namespace Keva.Cluster.Tests.Restarts;

[Trait(Tier.Name, Tier.Quick)]
public sealed class PermitWaitTests
{
    [Theory]
    [InlineData("-", 2)]
    [InlineData("aaa-", 4)]
    [InlineData("a", 5)]
    [InlineData("aaaab", 9)]
    [InlineData("a-bab-a", 6)]
    public void The_wait_ends_even_if_other_members_keep_the_permit(string holderEachSecond, int seconds)
    {
        var wait = new PermitWait(patience: TimeSpan.FromSeconds(2), patiencePerHolder: TimeSpan.FromSeconds(5));

        var ended = Enumerable.Range(0, 100).First(second =>
        {
            var holder = holderEachSecond[Math.Min(second, holderEachSecond.Length - 1)];
            var refusal = new StopPermitModel(Granted: false, "refused", holder == '-' ? null : $"{holder}");
            return wait.IsOver(refusal, TimeSpan.FromSeconds(second));
        });

        Assert.Equal(seconds, ended);
    }
}
