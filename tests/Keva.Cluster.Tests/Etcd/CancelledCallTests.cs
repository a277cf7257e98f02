using System.Text;
using Grpc.Core;
using Keva.Cluster.Tests.Harness;
using V3Electionpb;
using static Keva.Cluster.Tests.Etcd.EtcdConnection;

namespace Keva.Cluster.Tests.Etcd;

/// <summary>A client gives up at a paused node, and repeats its call at the leader. Then the paused node serves the old call.</summary>
public sealed class CancelledCallTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(300);

    [Fact]
    public async Task A_late_cancelled_call_does_not_release_the_lock_that_its_retry_acquired()
    {
        await using var cluster = await StartClusterAsync(output, size: 3);
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Nodes.First(node => node != leader);
        using var atLeader = new EtcdConnection(leader.EtcdAddress);
        using var atFollower = new EtcdConnection(follower.EtcdAddress);
        var lease = await atFollower.GrantAsync();
        var session = await OpenSessionAsync(follower);
        Task[] Acquire(NodeUnderTest node, EtcdConnection etcd, string name, CancellationToken cancellation) =>
        [
            new V3Lockpb.Lock.LockClient(etcd.Calls)
                .LockAsync(new() { Name = Bytes($"{name}/lock"), Lease = lease }, cancellationToken: cancellation).ResponseAsync,
            new Election.ElectionClient(etcd.Calls)
                .CampaignAsync(new() { Name = Bytes($"{name}/vote"), Lease = lease }, cancellationToken: cancellation).ResponseAsync,
            node.Client.SendAsync(HttpMethod.Post, $"/v1/locks/{name}", session, cancellation: cancellation),
        ];

        // With warm connections, the next calls reach the paused node's sockets before the client gives up.
        await Task.WhenAll(Acquire(follower, atFollower, "warm", CancellationToken.None));
        follower.Pause();
        using var giveUp = new CancellationTokenSource(Timeout);
        await Assert.ThrowsAsync<RpcException>(() => Task.WhenAll(Acquire(follower, atFollower, "held", giveUp.Token)));
        await Task.WhenAll(Acquire(leader, atLeader, "held", CancellationToken.None));
        follower.Resume();

        // The write follows the old calls on their connection, and a node finishes its calls before it stops.
        await atFollower.PutAsync("after");
        Assert.Equal(0, (await follower.StopAsync()).ExitCode);
        Assert.Equal(2, (await atLeader.GetAsync("held/", "held0")).Count);
        Assert.Equal("locked", (await leader.Client.SendAsync(HttpMethod.Post, "/v1/locks/held", await OpenSessionAsync(leader))).Code);
    }

    /// <summary>Returns the body of a request for a lock.</summary>
    private static async Task<byte[]> OpenSessionAsync(NodeUnderTest node)
    {
        var answer = await node.Client.SendAsync(HttpMethod.Post, "/v1/sessions", """{"ttl":"1h"}"""u8.ToArray());
        return Encoding.UTF8.GetBytes($$"""{"session":"{{answer.Json.GetProperty("id")}}"}""");
    }
}
