using System.Net;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Released;
using Keva.Tests;

namespace Keva.Cluster.Tests.Clients;

/// <summary>Another cluster takes over the address of a member that the client has discovered.</summary>
[Trait(Tier.Name, Tier.Release)]
public sealed class OtherClusterTests(ITestOutputHelper output)
{
    [Fact]
    public Task The_client_writes_nothing_into_another_cluster() => AssertStaysAsync(program: null);

    [FactIfCommit(Releases.Neighbour)]
    public async Task The_client_writes_nothing_into_another_cluster_of_the_previous_release() =>
        await AssertStaysAsync(await Releases.ProgramOfAsync(Releases.Neighbour));

    private async Task AssertStaysAsync(string? program)
    {
        await using var ours = await ClusterUnderTest.StartAsync(output, program: program);
        await using var theirs = new ClusterUnderTest(output, size: 1, program: program);
        var (given, member, stranger) = (ours.Nodes[0], ours.Nodes[1], theirs.Nodes[0]);
        await using var keva = new KevaClient(given.Url);
        await keva.SetAsync("a", "given");

        // The client's own search for members has begun before this request.
        await keva.Operations.GetClusterAsync();
        await given.StopAsync();
        await keva.SetAsync("a", "member");

        await Task.WhenAll(member.KillAsync(), ours.Nodes[2].KillAsync());
        stranger.SwapPortsWith(member);
        theirs.WriteConfiguration();
        stranger.Start();
        await stranger.WaitUntilReadyAsync();

        var hasty = keva.WithTimeout(TimeSpan.FromSeconds(2));
        await Assert.ThrowsAsync<KevaException>(() => hasty.SetAsync("a", "stray"));
        await Assert.ThrowsAsync<KevaException>(() => hasty.OnCallingThread().SetAsync("a", "stray"));
        Assert.Equal(HttpStatusCode.NoContent, (await stranger.Client.GetAsync("a")).Status);
    }
}
