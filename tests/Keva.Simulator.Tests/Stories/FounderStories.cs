using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Membership;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

/// <summary>Founders lose their directories, and start again with the command line that once founded their cluster.</summary>
public sealed class FounderStories
{
    private static readonly ClusterShape LoneFounder = new(Nodes: 1, Joiners: 2);

    // Longer than a founder listens, and than a member takes to dial again.
    private static readonly TimeSpan LongTime = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 3)]
    public void Founders_without_their_directories_rejoin_the_members_that_joined_later(int founders, int joiners) =>
        Story.Run(new ClusterShape(founders, joiners), cluster =>
        {
            Grow(cluster);
            Wipe(cluster.Nodes);

            cluster.Start(cluster.Nodes);

            cluster.WaitUntilReady();
            Assert.All(cluster.Nodes, founder => Assert.Equal("1", founder.Get("a")));
            cluster.WaitUntilVotersAre([.. cluster.Nodes, .. cluster.Joiners]);
        });

    [Fact]
    public void Founders_without_their_directories_serve_nothing_beside_a_minority_with_the_data() =>
        Story.Run(new ClusterShape(Nodes: 3, Joiners: 1), cluster =>
        {
            Grow(cluster);
            Wipe(cluster.Nodes);

            cluster.Start(cluster.Nodes);
            cluster.Wait(LongTime);

            Assert.All(cluster.Nodes, founder => Assert.Equal(cluster.Joiners[0].View.ClusterId, founder.View.ClusterId));
            Assert.All(cluster.Nodes, founder => Assert.NotNull(founder.TryGet("a").Error));
        });

    [Fact]
    public void A_claim_from_a_refused_address_keeps_a_founder_waiting_until_a_member_is_admitted() => Story.Run(LoneFounder, cluster =>
    {
        var founder = Grow(cluster);
        Wipe(founder);
        founder.Start();
        cluster.Isolate(founder);

        Claim(founder, by: cluster.Joiners[0], isAdmitted: false);
        cluster.Wait(LongTime);

        Assert.False(founder.Machine.HasData);
        Assert.Contains("10.0.0.2", founder.View.NotReadyReason, StringComparison.Ordinal);
        cluster.Heal();
        founder.WaitUntilReady();
        Assert.Equal("1", founder.Get("a"));
    });

    [Fact]
    public void A_founder_that_was_cut_off_stops_when_it_is_claimed_and_serves_again_only_with_the_new_cluster_option() =>
        Story.Run(LoneFounder, cluster =>
        {
            var founder = FoundSecondCluster(cluster, hasNewClusterOption: false);

            cluster.Heal();
            cluster.WaitUntil("the founder has stopped", () => !founder.IsRunning);

            cluster.Crash(cluster.Joiners);
            founder.Start();
            cluster.WaitUntil("the founder refuses to start", () => !founder.IsRunning);

            cluster.Start(cluster.Joiners);
            founder.Machine.HasNewClusterOption = true;
            founder.Start();
            AssertKeepsServing(founder);

            founder.Stop();
            founder.Machine.HasNewClusterOption = false;
            founder.Start();
            AssertKeepsServing(founder);
        });

    [Fact]
    public void A_claim_from_a_refused_address_stops_no_founder_that_serves() => Story.Run(LoneFounder, cluster =>
    {
        var founder = FoundSecondCluster(cluster, hasNewClusterOption: false);

        Claim(founder, by: cluster.Joiners[0], isAdmitted: false);

        AssertKeepsServing(founder);
    });

    [Fact]
    public void A_founder_with_the_new_cluster_option_neither_joins_its_former_cluster_nor_stops() => Story.Run(LoneFounder, cluster =>
    {
        var founder = FoundSecondCluster(cluster, hasNewClusterOption: true);

        cluster.Heal();

        AssertKeepsServing(founder);
    });

    [Fact]
    public void A_claim_stops_no_founder_that_has_ever_had_another_member() => Story.Run(new ClusterShape(Nodes: 1, Joiners: 3), cluster =>
    {
        var (founder, former, newcomer) = (cluster.Nodes[0], cluster.Joiners[..2], cluster.Joiners[2]);
        Array.ForEach(former, node => node.Join(founder));
        cluster.WaitUntilVotersAre([founder, .. former]);
        cluster.Crash(former);
        Wipe(founder);
        founder.Start();
        founder.SetWhenServed("b", "2");
        newcomer.Join(founder);
        cluster.WaitUntilVotersAre(founder, newcomer);
        Assert.Null(founder.TryRemove(newcomer));
        newcomer.Crash();

        cluster.Start(former);

        AssertKeepsServing(founder);
    });

    [Fact]
    public void One_founder_beside_backups_with_keys_keeps_all_founders_waiting() => Story.Run(cluster =>
    {
        var saver = cluster.Nodes[2];
        Wipe(cluster.Nodes);
        saver.Machine.HasBackupsWithKeys = true;

        cluster.Start(cluster.Nodes);
        cluster.Wait(LongTime);

        Assert.DoesNotContain(cluster.Nodes, node => node.Machine.HasData);
        Assert.Contains("--new-cluster", saver.View.NotReadyReason, StringComparison.Ordinal);
        Assert.Contains(saver.Name, cluster.Nodes[0].View.NotReadyReason, StringComparison.Ordinal);

        saver.Stop();
        saver.Machine.HasNewClusterOption = true;
        saver.Start();
        cluster.WaitUntilVotersAre(cluster.Nodes);
    });

    [Fact]
    public void A_founder_beside_backups_with_keys_joins_the_members_that_still_have_their_data() => Story.Run(cluster =>
    {
        var saver = cluster.Follower;
        saver.Set("a", "1");
        Wipe(saver);
        saver.Machine.HasBackupsWithKeys = true;

        saver.Start();

        saver.WaitUntilReady();
        Assert.Equal("1", saver.Get("a"));
    });

    /// <summary>Lets all further machines join, and writes a key. Returns the first founder.</summary>
    private static ScriptedNode Grow(ScriptedCluster cluster)
    {
        var founder = cluster.Nodes[0];
        Array.ForEach(cluster.Joiners, node => node.Join(founder));
        cluster.WaitUntilVotersAre([.. cluster.Nodes, .. cluster.Joiners]);
        founder.Set("a", "1");
        return founder;
    }

    private static void Wipe(params ScriptedNode[] nodes)
    {
        var cluster = nodes[0].Cluster;
        cluster.Crash(nodes);
        Array.ForEach(nodes, node => node.Machine.Wipe());

        // Raft's rules hold for one cluster whose majority keeps its data.
        cluster.Simulated.ChecksRules = false;
        cluster.Simulated.KeepsCommandLines = true;
    }

    /// <summary>Returns the founder, which is still cut off from its former cluster.</summary>
    private static ScriptedNode FoundSecondCluster(ScriptedCluster cluster, bool hasNewClusterOption)
    {
        var founder = Grow(cluster);
        cluster.Isolate(founder);
        Wipe(founder);
        founder.Machine.HasNewClusterOption = hasNewClusterOption;
        founder.Start();
        founder.SetWhenServed("b", "2");
        return founder;
    }

    // The simulated network admits every address.
    private static void Claim(ScriptedNode founder, ScriptedNode by, bool isAdmitted)
    {
        var (cluster, machine) = (founder.Cluster, by.Machine);
        var id = new ClusterId(machine.Identity.Current.Cluster);
        var greeting = new PeerHello(by.View.ClusterName, id, machine.Node, by.Name, $"{machine.PeerAddress}", "", "", null);
        cluster.Wait(TimeSpan.FromSeconds(1));
        cluster.Do(() => founder.Process.Ask<MembershipActor>(
            new ClaimReceived(greeting, $"{machine.GossipAddress.Address}", isAdmitted), static _ => { }));
    }

    private static void AssertKeepsServing(ScriptedNode founder)
    {
        founder.Cluster.Wait(LongTime);
        Assert.Equal("2", founder.Get("b"));
    }
}
