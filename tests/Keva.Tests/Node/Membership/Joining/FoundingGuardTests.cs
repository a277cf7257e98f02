using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Hosting.Settings;
using Keva.Node.Membership;
using Keva.Node.Membership.Joining;
using Keva.Raft;

namespace Keva.Tests.Node.Membership.Joining;

public sealed class FoundingGuardTests
{
    private static readonly MembershipOptions Plain = OptionsOf(new StartOptions());

    private static readonly PeerHello Member = new(
        "keva", new ClusterId(0xc1), new NodeId(2), "db2", "db2:3700", "db2:3800", "1.0", FirstConfiguration: null);

    [Fact]
    public void A_node_founds_only_after_it_has_listened_and_its_backup_directory_has_answered()
    {
        var guard = new FoundingGuard(Plain);
        Assert.False(guard.MayFound);

        guard.OnListeningEnded();
        Assert.False(guard.MayFound);

        guard.OnBackups(finding: null);
        Assert.True(guard.MayFound);
    }

    [Theory]
    [InlineData("127.0.0.1", "lan", 3)]
    [InlineData("localhost", "lan", 3)]
    [InlineData("db1", "lan", 6)]
    [InlineData("db1", "wan", 32.5)]
    public void A_node_listens_for_longer_than_members_take_to_dial_again(string host, string profile, double seconds)
    {
        var options = OptionsOf(new StartOptions { KevaAddress = $"{host}:3700", UserAddress = $"{host}:3800", Hocon = [profile] });

        Assert.Equal(TimeSpan.FromSeconds(seconds), new FoundingGuard(options).ListeningTime);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_claim_keeps_the_node_waiting_and_names_the_address_and_the_ways_out(bool isAdmitted)
    {
        var guard = new FoundingGuard(Plain);

        guard.OnClaim(new ClaimReceived(Member, "10.0.0.2", isAdmitted));
        EndSearch(guard);

        Assert.False(guard.MayFound);
        Assert.All(
            ["10.0.0.2", "--join db2:3700 --node-identity ", "--new-cluster"],
            text => Assert.Contains(text, guard.Obstacle, StringComparison.Ordinal));
        Assert.Equal(!isAdmitted, guard.Obstacle!.Contains("--allow", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData("cluster.name=shop", true)]
    public void A_cluster_of_another_name_can_claim_only_a_node_whose_settings_name_no_cluster(string? setting, bool mayFound)
    {
        var guard = new FoundingGuard(OptionsOf(new StartOptions { Set = setting is null ? [] : [setting] }));

        guard.OnClaim(new ClaimReceived(Member with { ClusterName = "orders" }, "10.0.0.2", IsAdmitted: true));
        EndSearch(guard);

        Assert.Equal(mayFound, guard.MayFound);
    }

    [Fact]
    public void Backups_with_keys_keep_the_node_waiting_and_name_the_ways_out()
    {
        var guard = new FoundingGuard(Plain);

        guard.OnBackups("/backups has keys");
        guard.OnListeningEnded();

        Assert.All(["/backups", "keva restore", "--new-cluster"], text => Assert.Contains(text, guard.Obstacle, StringComparison.Ordinal));
    }

    [Fact]
    public void The_new_cluster_option_founds_at_once_in_spite_of_a_claim()
    {
        var guard = new FoundingGuard(OptionsOf(new StartOptions { NewCluster = true }));

        guard.OnClaim(new ClaimReceived(Member, "10.0.0.2", IsAdmitted: false));

        Assert.True(guard.MayFound);
    }

    private static MembershipOptions OptionsOf(StartOptions start) => MembershipOptionsFactory.Create(SettingsLoader.Load(start).Settings!);

    private static void EndSearch(FoundingGuard guard)
    {
        guard.OnListeningEnded();
        guard.OnBackups(finding: null);
    }
}
