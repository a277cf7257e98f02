using Keva.Client;
using Keva.Client.Operations;
using Keva.Node.Backups.Files;
using Keva.Tests.Node.Services.Access;

namespace Keva.Tests.Client;

/// <summary>An operator's commands, run against a single-node cluster that requires tokens.</summary>
public sealed class KevaOperationsTests(GuardedNode node) : IClassFixture<GuardedNode>, IAsyncLifetime
{
    private const string Alone = "alone";

    private KevaClient keva = null!;

    private KevaOperations Operations => keva.Operations;

    public ValueTask InitializeAsync()
    {
        keva = new KevaClient(
            new KevaClientOptions { Addresses = node.Alone.Node.Addresses[0].ToString(), Token = node.SecretOf("admin") });
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync() => await keva.DisposeAsync();

    [Fact]
    public async Task The_client_reads_the_cluster_status_and_the_gossip_members()
    {
        var cluster = await Operations.GetClusterAsync();
        Assert.Equal(
            ("keva", Alone, Alone, true, null), (cluster.Name, cluster.Node, cluster.Leader, cluster.IsReady, cluster.NotReadyReason));
        Assert.InRange(cluster.AppliedIndex, 1, cluster.CommitIndex);
        Assert.Empty(cluster.UpgradeWaitsFor);
        var member = Assert.Single(cluster.Members);
        Assert.Equal(
            (Alone, "leader", "up", node.Alone.Node.Addresses[0].Authority), (member.Name, member.Role, member.Status, member.HttpAddress));
        Assert.NotNull(member.Version);

        var gossiping = Assert.Single(await Operations.GetGossipMembersAsync());
        Assert.Equal((Alone, "alive"), (gossiping.Name, gossiping.Status));
        Assert.Contains(':', gossiping.Address);
        Assert.NotEmpty(gossiping.Tags);
        Assert.All(await Operations.GetWarningsAsync(), warning => Assert.NotEmpty(warning.Hint));
    }

    [Fact]
    public async Task A_watch_of_cluster_events_resumes_after_a_given_id()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var kept = new List<KevaClusterEvent>();
        await foreach (var received in Operations.WatchEventsAsync(since: 0, deadline.Token))
        {
            kept.Add(received);
            if (received.Kind == "node_ready")
            {
                break;
            }
        }

        Assert.Contains(kept, received => received is { Kind: "leader_elected", Member: Alone, Term: > 0 });
        Assert.Equal(kept.Select(received => received.Id).Order(), kept.Select(received => received.Id));
        await foreach (var received in Operations.WatchEventsAsync(kept[0].Id, deadline.Token))
        {
            Assert.Equal(kept[1], received);
            break;
        }
    }

    [Fact]
    public async Task The_client_lists_and_revokes_a_token_that_it_created()
    {
        var secret = await Operations.CreateTokenAsync("ci", ["read:app/*"], TimeSpan.FromHours(1));
        Assert.StartsWith("keva_", secret, StringComparison.Ordinal);
        Assert.Equal(
            "precondition_failed", (await Assert.ThrowsAsync<KevaException>(() => Operations.CreateTokenAsync("ci", ["read:app/*"]))).Code);

        var token = Assert.Single(await Operations.GetTokensAsync(), token => token.Name == "ci");
        Assert.Equal(["read:app/*"], token.Allow);
        Assert.Equal("admin", token.By);
        Assert.InRange(token.TimeToLive!.Value, TimeSpan.FromMinutes(50), TimeSpan.FromHours(1));

        Assert.True(await Operations.RevokeTokenAsync("ci"));
        Assert.False(await Operations.RevokeTokenAsync("ci"));
    }

    [Fact]
    public async Task Anonymous_rights_can_be_set_read_and_cleared()
    {
        Assert.Empty(await Operations.GetAnonymousRightsAsync());
        await Operations.SetAnonymousRightsAsync(["read:open/*", "metrics"]);
        Assert.Equal(["read:open/*", "metrics"], await Operations.GetAnonymousRightsAsync());

        await using var outsider = new KevaClient(node.Alone.Node.Addresses[0].ToString());
        Assert.Null(await outsider.GetAsync("open/a"));
        Assert.Equal("unauthenticated", (await Assert.ThrowsAsync<KevaException>(() => outsider.SetAsync("open/a", "1"))).Code);

        await Operations.SetAnonymousRightsAsync([]);
        Assert.Equal("unauthenticated", (await Assert.ThrowsAsync<KevaException>(() => outsider.GetAsync("open/a"))).Code);
    }

    [Fact]
    public async Task A_backup_has_the_store_at_one_revision()
    {
        var revision = await keva.SetAsync("app/a", "1");
        using var file = new MemoryStream();
        var copied = await Operations.BackupAsync(file);

        Assert.InRange(copied, revision, long.MaxValue);
        file.Position = 0;
        using var backup = new BackupReader(file, "the backup");
        Assert.Equal(copied, (await backup.BeginAsync(CancellationToken.None)).Revision);
        while (await backup.ReadAsync(CancellationToken.None) is not null)
        {
        }

        Assert.Equal(1, backup.Keys);
    }

    [Fact]
    public async Task Operations_on_an_unknown_member_return_false_and_downing_a_live_member_is_refused()
    {
        Assert.False(await Operations.RemoveAsync("nobody"));
        Assert.False(await Operations.DownAsync("nobody"));
        Assert.False(await Operations.TransferLeadershipAsync("nobody"));
        Assert.Equal("member_is_up", (await Assert.ThrowsAsync<KevaException>(() => Operations.DownAsync(Alone))).Code);
    }
}
