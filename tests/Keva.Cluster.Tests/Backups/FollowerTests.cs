using System.Net;
using Keva.Cluster.Tests.Harness;
using static Keva.Cluster.Tests.Backups.ChangeSteps;

namespace Keva.Cluster.Tests.Backups;

/// <summary><c>keva backup follow</c> against a secured node.</summary>
public sealed class FollowerTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task A_failing_upload_and_a_stopped_follower_raise_the_warning_until_the_follower_is_retired()
    {
        await using var followed = await FollowedCluster.StartAsync(output, size: 1);
        var node = followed.Node;
        var before = await followed.OperateAsync("cluster", "status");
        Assert.Contains("the backups share the data's disk", before.Output, StringComparison.Ordinal);
        Assert.Equal(0, before.ExitCode);

        var follower = followed.Follow("--max-age", "10s", "--after", "test -e ../works");
        await WaitForWarningAsync(node, "exit code 1");
        await File.WriteAllTextAsync(followed.PathOf("works"), "");
        await WaitForWarningAsync(node, null);
        Assert.Matches(@"copy +\d+ s old on vault", (await followed.OperateAsync("cluster", "status")).Output);
        Assert.Matches(@"(?s)""copy"".*""vault""", (await followed.OperateAsync("cluster", "status", "--format", "json")).Output);

        await follower.KillAsync();
        await node.StopAsync();
        node.Start();
        await node.WaitUntilReadyAsync();
        await WaitForWarningAsync(node, "has stopped");
        Assert.Equal(0, (await followed.OperateAsync("backup", "retire", "vault")).ExitCode);
        await WaitForWarningAsync(node, null);
    }

    [FactOnLinux]
    public async Task A_new_cluster_at_the_same_address_deletes_nothing_in_the_copy()
    {
        await using var followed = await FollowedCluster.StartAsync(output, size: 1, "backup.interval=1s", "backup.keep=1");
        var node = followed.Node;
        await WaitForRevisionAsync(followed.Backups, (await node.Client.SetAsync("greeting", "hello")).Revision);
        Assert.Equal(0, (await followed.Follow("--once", "--keep", "1").WaitForEndAsync()).ExitCode);
        var copied = Directory.GetFiles(followed.Copy);

        await node.KillAsync();
        node.Wipe();
        Array.ForEach(Directory.GetFiles(followed.Backups), File.Delete);
        node.Client.Token = null;
        node.HasNewClusterOption = true;
        node.Start();
        await node.WaitUntilReadyAsync();
        await followed.SecureAsync();
        var follower = followed.Follow("--keep", "1");
        await Eventually.BecomesTrueAsync(() => follower.Output.AsSpan().Count(" copied ") >= 3, "the follower has replaced two backups");

        Assert.Contains("another follower", (await followed.Follow("--once").WaitForEndAsync()).Errors, StringComparison.Ordinal);
        follower.Send(UnixSignal.Terminate);
        Assert.Equal(0, (await follower.WaitForEndAsync()).ExitCode);
        Assert.All(copied, file => Assert.True(File.Exists(file), file));
        Assert.InRange(Directory.GetFiles(followed.Copy, "*.backup").Length, 2, 3);
        Assert.Equal("hello", (await BuildAsync(followed.Copy, "latest", followed.PathOf("built"))).Keys["greeting"]);
    }

    [FactOnLinux]
    public async Task The_routes_give_only_the_nodes_own_files_and_only_to_the_right_backup()
    {
        await using var followed = await FollowedCluster.StartAsync(output, size: 1);
        var client = followed.Node.Client;
        var own = Path.GetFileName(Directory.GetFiles(followed.Backups, "*.backup")[0]);
        string[] others = ["notes.txt", own.Replace("host1", "host2", StringComparison.Ordinal), Path.ChangeExtension(own, "new")];
        Array.ForEach(others, name => File.WriteAllText(Path.Combine(followed.Backups, name), "secret"));
        var operate = await followed.CreateTokenAsync("operate");

        client.Token = (await File.ReadAllTextAsync(followed.PathOf("backup"))).Trim();
        var listed = (await client.SendAsync(HttpMethod.Get, "/v1/backup/files")).Text;
        Assert.True((await client.SendAsync(HttpMethod.Get, $"/v1/backup/files/{own}?offset=1")).IsSuccess);
        foreach (var name in others.Concat(["..%2Froot", $"..%2Fbackups%2F{own}", Uri.EscapeDataString(followed.PathOf("root"))]))
        {
            Assert.DoesNotContain(name, listed, StringComparison.Ordinal);
            Assert.Equal(HttpStatusCode.NotFound, (await client.SendAsync(HttpMethod.Get, $"/v1/backup/files/{name}")).Status);
        }

        Assert.Equal(HttpStatusCode.BadRequest, (await client.SendAsync(HttpMethod.Get, $"/v1/backup/files/{own}?offset=-1")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await client.SendAsync(HttpMethod.Delete, "/v1/backup/followers/vault")).Status);
        foreach (var (token, status) in new[] { (operate, HttpStatusCode.Forbidden), (null, HttpStatusCode.Unauthorized) })
        {
            client.Token = token;
            Assert.Equal(status, (await client.SendAsync(HttpMethod.Get, "/v1/backup/files")).Status);
            Assert.Equal(status, (await client.SendAsync(HttpMethod.Get, $"/v1/backup/files/{own}")).Status);
            Assert.Equal(status, (await client.SendAsync(HttpMethod.Put, "/v1/backup/reports/vault", "{}"u8.ToArray())).Status);
        }
    }

    [FactOnLinux]
    public async Task A_follower_takes_neither_a_damaged_backup_nor_the_directory_of_a_node()
    {
        await using var followed = await FollowedCluster.StartAsync(output, size: 1);
        foreach (var backup in Directory.GetFiles(followed.Backups, "*.backup"))
        {
            var bytes = await File.ReadAllBytesAsync(backup);
            bytes[^10] ^= 1;
            await File.WriteAllBytesAsync(backup, bytes);
        }

        var damaged = await followed.Follow("--once").WaitForEndAsync();
        var shared = await followed.OperateAsync("backup", "follow", followed.Backups, "--once");

        Assert.Equal((1, 1), (damaged.ExitCode, shared.ExitCode));
        Assert.Empty(Directory.GetFiles(followed.Copy, "*.backup"));
        Assert.Contains("no follower has copied", shared.Errors, StringComparison.Ordinal);
    }

    [FactOnLinux]
    public async Task A_follower_replaces_files_that_were_deleted_while_it_ran_or_damaged_while_it_did_not()
    {
        await using var followed = await FollowedCluster.StartAsync(output, size: 1);
        var client = followed.Node.Client;
        var follower = followed.Follow();
        await followed.WaitForCopyAsync((await client.SetAsync("first", "1")).Revision);

        Array.ForEach(Directory.GetFiles(followed.Copy, "host1-*"), File.Delete);
        await followed.WaitForCopyAsync((await client.SetAsync("second", "2")).Revision);
        await follower.KillAsync();
        foreach (var file in Directory.GetFiles(followed.Copy, "host1-*"))
        {
            var bytes = await File.ReadAllBytesAsync(file);
            bytes[^30] ^= 1;
            await File.WriteAllBytesAsync(file, bytes);
        }

        Assert.Equal(0, (await followed.Follow("--once").WaitForEndAsync()).ExitCode);
        var (_, keys) = await BuildAsync(followed.Copy, "latest", followed.PathOf("built"));
        Assert.Equal(("1", "2"), (keys["first"], keys["second"]));

        Assert.Equal(1, (await followed.Follow("--once", "--max-age", "1h", "--after", "false").WaitForEndAsync()).ExitCode);
        await WaitForWarningAsync(followed.Node, "exit code 1");
    }

    /// <param name="text">Null to wait until the warning has ended.</param>
    private static Task WaitForWarningAsync(NodeUnderTest node, string? text) => Eventually.BecomesTrueAsync(
        async () => (await node.Client.SendAsync(HttpMethod.Get, "/v1/warnings")) is { IsSuccess: true, Text: var warnings }
            && warnings.Contains("copy_stopped", StringComparison.Ordinal) == (text is not null)
            && warnings.Contains(text ?? "", StringComparison.Ordinal),
        $"the warning says '{text}'");
}
