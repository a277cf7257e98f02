using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Keva.Client;
using Keva.Cluster.Tests.CommandLine;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Locks;

public sealed class RevocationTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task A_revoked_holder_gets_no_renewal_but_keeps_the_lock_until_its_session_expires()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var node = await cluster.LeaderAsync();
        await node.SpreadAsync(parts: 2);
        await cluster.AllBut(node)[0].KillAsync();
        await using var keva = new KevaClient(node.Url);
        await using var session = await keva.OpenSessionAsync(TimeSpan.FromSeconds(5));
        var body = JsonSerializer.SerializeToUtf8Bytes(new { session = session.Id });
        var held = await node.Client.SendAsync(HttpMethod.Post, "/v1/locks/nightly-report", body, header: ("Keva-Lock-Holder", "a%09b"));
        var fence = held.Json.GetProperty("fence").ToString();
        var waiting = keva.TryAcquireLockAsync("nightly-report", new KevaLockOptions { Wait = Eventually.Deadline, HolderName = "next" });
        await Eventually.BecomesTrueAsync(async () => (await ListAsync()).Contains("next", StringComparison.Ordinal), "next is listed");
        Assert.DoesNotContain(session.Id, await ListAsync(), StringComparison.Ordinal);
        Assert.Equal([fence, "1", "next"], (await node.DoAsync("locks")).Trim().Split('\t')[2..]);

        var sinceRenewal = Stopwatch.StartNew();
        Assert.Equal(HttpStatusCode.OK, await RenewAsync(node));
        var example = Examples.ForHeldLocks.SelectMany(Examples.Of).Single().Split(' ');
        var revoked = await KevaProcess.RunAsync(["locks", "--address", node.Url, .. example[2..^1], fence]);

        Assert.True(revoked.ExitCode == 0, revoked.Errors);
        Assert.All(await Task.WhenAll(cluster.Running.Select(RenewAsync)), status => Assert.Equal(HttpStatusCode.NotFound, status));
        await using var next = await waiting;
        Assert.InRange(sinceRenewal.Elapsed, TimeSpan.FromSeconds(4.99), TimeSpan.MaxValue);
        Assert.True(session.LostToken.IsCancellationRequested);
        Assert.Equal(new KevaLockHolder("next", next!.Fence), await keva.GetLockHolderAsync("nightly-report"));
        await node.WaitForLogAsync($"with the fence {fence} was revoked by somebody without a token");

        async Task<string> ListAsync() => (await node.Client.SendAsync(HttpMethod.Get, "/v1/locks")).Text;

        async Task<HttpStatusCode> RenewAsync(NodeUnderTest through) =>
            (await through.Client.SendAsync(HttpMethod.Put, "/v1/sessions/" + session.Id)).Status;
    }
}
