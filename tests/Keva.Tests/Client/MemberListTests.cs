using System.Runtime.CompilerServices;
using Keva.Client.Requests;

namespace Keva.Tests.Client;

/// <summary>Which members the client remembers, and how long it asks for them.</summary>
public sealed class MemberListTests
{
    private readonly NodeRing ring = new([UrlOf(0)], new ExpectedCluster(new ManualTime()));

    [Fact]
    public void Of_many_replaced_members_the_client_keeps_only_the_latest()
    {
        for (var newest = 2; newest <= 400; newest++)
        {
            var members = Enumerable.Range(0, newest + 1).Select(number => MemberOf(number, isRunning: number > newest - 3));
            ring.SetMembers([.. members], isUpToDate: true);
        }

        Assert.Equal(UrlsOf(0, 398, 399, 400, 397, 396, 395, 394), ring.All.Select(node => node.Url));
    }

    [Fact]
    public void The_voters_that_a_node_in_the_minority_calls_failed_are_kept()
    {
        var replaced = Enumerable.Range(1, 20).Select(number => MemberOf(number, isRunning: false));
        var voter = new AdvertisedMember(UrlOf(21), IsRunning: false, IsVoter: true);

        ring.SetMembers([MemberOf(0, isRunning: true), .. replaced, voter], isUpToDate: false);

        Assert.Contains(ring.All, node => node.Url == voter.Url);
    }

    [Fact]
    public void A_node_that_is_not_ready_makes_the_client_forget_no_member()
    {
        ring.SetMembers([MemberOf(1, isRunning: true)], isUpToDate: true);

        ring.SetMembers([MemberOf(2, isRunning: true)], isUpToDate: false);

        Assert.Equal(UrlsOf(0, 2, 1), ring.All.Select(node => node.Url));
    }

    [Fact]
    public void A_failover_skips_the_stopped_members_until_they_have_answered_a_check()
    {
        ring.SetMembers([.. Enumerable.Range(0, 4).Select(number => MemberOf(number, isRunning: true))], isUpToDate: true);
        var nodes = ring.All.ToList();
        nodes.ForEach(node => node.Reachability = Reachability.Answers);
        ring.Move(nodes[0], nodes[3]);
        ring.SetMembers([.. Enumerable.Range(0, 4).Select(number => MemberOf(number, isRunning: number >= 2))], isUpToDate: true);

        ring.FailOver(nodes[3], withUntried: false);

        Assert.Same(nodes[2], ring.Current);
        Assert.Equal(nodes[..2], ring.Skipped);
    }

    [Theory]
    [InlineData(1, 0, false)]
    [InlineData(1, 2, true)]
    [InlineData(0, 3, true)]
    [InlineData(3, 0, true)]
    public void Only_a_cluster_of_one_member_rules_out_a_balancer(int usable, int withoutAddress, bool mayBeBalancer)
    {
        ring.SetMembers([.. Enumerable.Range(1, usable).Select(number => MemberOf(number, isRunning: true))], true, withoutAddress);

        Assert.Equal(mayBeBalancer, ring.All[0].MayBeBalancer);
    }

    [Fact]
    public Task Without_discovery_an_idle_client_sends_nothing() => Task.Run(async () =>
    {
        using var network = new FakeNetwork { Clusters = { ["given"] = "ours" } };
        await using var keva = network.CreateClient(discovers: false);

        network.Time.Advance(TimeSpan.FromMinutes(1));

        Assert.Empty(network.Requests);
    });

    [Fact]
    public Task A_client_that_was_dropped_without_disposal_stops_polling() => Task.Run(() =>
    {
        using var network = new FakeNetwork { Clusters = { ["given"] = "ours" } };
        PollAndDrop(network);

        GC.Collect();
        network.Time.Advance(TimeSpan.FromMinutes(1));

        Assert.Empty(network.Requests);
        Assert.False(network.Time.IsWaitedFor);
    });

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void PollAndDrop(FakeNetwork network)
    {
        var keva = network.CreateClient();
        network.Time.Advance(TimeSpan.FromSeconds(5));
        Assert.NotEmpty(network.Requests);
        network.Requests.Clear();
        GC.KeepAlive(keva);
    }

    private static Uri UrlOf(int number) => new($"http://n{number}:3800");

    private static Uri[] UrlsOf(params int[] numbers) => Array.ConvertAll(numbers, UrlOf);

    private static AdvertisedMember MemberOf(int number, bool isRunning) => new(UrlOf(number), isRunning, IsVoter: isRunning);
}
