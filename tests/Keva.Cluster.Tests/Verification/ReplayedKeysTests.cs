using Keva.Cli.Commands.Verification;
using Keva.Client;

namespace Keva.Cluster.Tests.Verification;

public sealed class ReplayedKeysTests
{
    private readonly ReplayedKeys keys = new(ListAt(10, ("a", 5)));

    [Fact]
    public void A_list_is_compared_once_the_watch_has_reached_its_revision()
    {
        keys.Add(ListAt(25, ("b", 20)));
        keys.Add(Set("b", 20) with { IsLastOfRevision = false });
        keys.Add(Set("a", 20) with { Kind = KevaChangeKind.Deleted });
        Assert.Equal(0, keys.MatchingLists);

        keys.Add(Set("b", 30));
        keys.Add(ListAt(30, ("b", 30)));

        Assert.Equal((2, null), (keys.MatchingLists, keys.Contradiction));
    }

    [Fact]
    public void The_replay_detects_a_change_that_the_watch_missed()
    {
        keys.Add(Set("c", 30));
        keys.Add(ListAt(30, ("a", 5), ("b", 20), ("c", 30)));

        Assert.Equal("at revision 30, b has revision 20 in a list, but is missing by a watch", keys.Contradiction);
    }

    [Fact]
    public void The_replay_detects_a_list_that_skips_an_earlier_write()
    {
        keys.Add(Set("b", 20));
        keys.Add(Set("c", 30));
        keys.Add(ListAt(30, ("a", 5), ("c", 30)));

        Assert.Equal("at revision 30, b is missing in a list, but has revision 20 by a watch", keys.Contradiction);
    }

    [Theory]
    [InlineData(20)]
    [InlineData(15)]
    public void The_replay_detects_duplicate_and_out_of_order_events(long revision)
    {
        keys.Add(Set("b", 20));
        keys.Add(Set("b", revision));

        Assert.Equal($"a watch reported b at revision {revision}, after it had completed 20", keys.Contradiction);
    }

    private static KevaChange Set(string key, long revision) => new(KevaChangeKind.Set, key, default, revision) { IsLastOfRevision = true };

    private static KevaPage ListAt(long revision, params (string Key, long Revision)[] keys) =>
        new([.. keys.Select(key => new KevaKey(key.Key, key.Revision))], [], Next: null, revision);
}
