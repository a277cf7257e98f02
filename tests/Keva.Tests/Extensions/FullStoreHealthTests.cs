using System.Text;
using Keva.Api;
using Keva.Client;
using Keva.Client.Access;
using Keva.Client.Json;
using Keva.Extensions;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Http.Routes.Cluster;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Testing;
using Keva.Tests.Node.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Keva.Tests.Extensions;

public sealed class FullStoreHealthTests
{
    [Fact]
    public async Task A_write_that_finds_no_room_degrades_the_check_for_ten_seconds()
    {
        var clock = new ManualTime();
        await using var node = await KevaTestNode.StartAsync(["store.max-bytes=1MiB"]);
        await using var keva = new KevaClient(new KevaClientOptions { Addresses = node.Address }, clock);
        var check = new KevaHealthCheck(keva, configuration: null);

        await Assert.ThrowsAsync<KevaException>(() => keva.SetAsync("large", new byte[1 << 20]));

        clock.Skip(TimeSpan.FromSeconds(9));
        Assert.Equal(HealthStatus.Degraded, (await check.CheckHealthAsync(new())).Status);
        clock.Skip(TimeSpan.FromSeconds(1));
        Assert.Equal(HealthStatus.Healthy, (await check.CheckHealthAsync(new())).Status);
    }

    [Theory]
    [InlineData(MemberRole.Voter, MemberStatus.Up, false, 995, 0, true)]
    [InlineData(MemberRole.Voter, MemberStatus.Up, false, 980, 0, false)]
    [InlineData(MemberRole.Learner, MemberStatus.Up, false, 995, 0, false)]
    [InlineData(MemberRole.Learner, MemberStatus.Up, true, 995, 0, true)]
    [InlineData(MemberRole.Voter, MemberStatus.Failed, false, 995, 100, false)]
    [InlineData(MemberRole.Voter, MemberStatus.Failed, false, 100, 995, true)]
    public void A_member_is_named_if_its_limit_stops_the_writes_of_any_group(
        MemberRole role, MemberStatus status, bool votesInSpace, long used, long mainBytes, bool isNamed)
    {
        var view = Views.Leading("host1").WithHealth();
        SpaceHealth[] spaces = votesInSpace ? [new("shop/", 1, view.Health) { Nodes = view.Health }] : [];
        var member = view.Members[2] with { Role = role, Status = status, Capacity = new NodeCapacity(used, 1000) };
        view = (view with { Members = [.. view.Members.Take(2), member], GroupSizes = [new(GroupId.Zero, mainBytes)] }).WithHealth();

        Assert.Equal(isNamed ? "host3" : null, FullVoters.Of(view, spaces, largestWrite: 100).SingleOrDefault());
    }

    [Theory]
    [InlineData("""{"has_quorum":true}""", false)]
    [InlineData("""{"has_quorum":false}""", true)]
    [InlineData("""{"spaces":{"without_quorum":1}}""", true)]
    public void A_full_disk_counts_only_if_a_group_lacks_its_quorum(string health, bool isFull)
    {
        var member = ClusterEndpoint.ToModel(Views.Leaderless.Members[0]) with { Standing = "disk_full" };
        var cluster = KevaJson.Read(Encoding.UTF8.GetBytes($$"""{"full_voters":[],"health":{{health}}}"""), ApiJson.Default.ClusterModel);

        Assert.Equal(isFull, FullStore.Describe(cluster with { Members = [member] }) is not null);
    }
}
