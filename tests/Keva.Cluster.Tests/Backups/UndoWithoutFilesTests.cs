using System.Globalization;
using System.Net;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Verification;
using Keva.Tests;

namespace Keva.Cluster.Tests.Backups;

/// <summary><c>keva restore</c> and <c>keva backup history</c> fetch their files from the nodes.</summary>
public sealed class UndoWithoutFilesTests(ITestOutputHelper output) : IDisposable
{
    private const string FilesPath = "/v1/backup/files";

    private readonly TemporaryDirectory home = new();

    // The runtime's diagnostics would put files of their own into TMPDIR.
    private Dictionary<string, string> Environment => new() { ["TMPDIR"] = home.Path, ["DOTNET_EnableDiagnostics"] = "0" };

    public void Dispose() => home.Dispose();

    [FactOnLinux]
    public async Task An_undo_works_through_a_balancer_while_files_vanish_and_leaves_only_the_saved_keys()
    {
        using var backups = new TemporaryDirectory();
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ChangeSteps.SettingsFor(backups.Path));
        var node = cluster.Nodes[0];
        await Task.WhenAll(cluster.Nodes.Select(one => one.WaitUntilChangesAreSavedAsync()));
        await cluster.CreateSpacesAsync("shop/cache/");

        // The value fills several relayed chunks.
        var photo = Enumerable.Range(0, 600_000).Select(number => (byte)(number % 251)).ToArray();
        Assert.True((await node.Client.SetAsync("shop/photo", photo)).IsSuccess);
        Assert.True((await node.Client.SetAsync("shop/cache/price", "10")).IsSuccess);
        await Task.WhenAll(cluster.Nodes.Select(one => one.WaitUntilEarlierWritesAreSavedAsync()));
        var moment = ChangeSteps.Now();
        await Task.WhenAll(cluster.Nodes.Select(one => one.WaitUntilEarlierWritesAreSavedAsync()));
        Assert.True((await node.Client.DeleteAsync("shop/photo")).IsSuccess);
        Assert.True((await node.Client.SetAsync("shop/cache/price", "0")).IsSuccess);

        // The restore reads the beginning of each backup, and then opens the chosen backup again.
        HashSet<string> begun = [];
        string? deleted = null;
        await using var balancer = CreateBalancer(cluster, path =>
        {
            if (path.Contains(".backup?offset=0&", StringComparison.Ordinal) && !begun.Add(path) && deleted is null)
            {
                deleted = path[(FilesPath.Length + 1)..].Split('?')[0];
                File.Delete(backups.Sub(deleted));
            }
        });
        var undone = await RunAsync("restore", "--until", moment, "--prefix", "shop/", "--replace", "--yes", "--address", balancer.Url);

        Assert.Equal(0, undone.ExitCode);
        Assert.Contains($"has deleted {deleted} meanwhile", undone.Errors, StringComparison.Ordinal);
        Assert.Equal(photo, (await node.Client.GetAsync("shop/photo")).Body);
        Assert.Equal("10", (await node.Client.GetAsync("shop/cache/price")).Text);
        Assert.StartsWith("keva-replaced-", Path.GetFileName(Assert.Single(Directory.GetFiles(home.Path))), StringComparison.Ordinal);
    }

    [FactOnLinux]
    public async Task A_secured_cluster_relays_files_only_to_the_right_backup_and_undoes_a_mistake_while_a_node_hangs()
    {
        await using var followed = await FollowedCluster.StartAsync(output, size: 3);
        var (node, root) = (followed.Node, followed.PathOf("root"));
        var (writer, undoer) = (followed.PathOf("writer"), followed.PathOf("undoer"));
        await node.DoAsync("token", "create", "writer", "--allow", "write:price*", "--output", writer, "--token-file", root);
        await node.DoAsync(
            "token", "create", "undoer", "--allow", "write:price*", "--allow", "backup", "--output", undoer, "--token-file", root);
        var right = (await node.Client.SetAsync("price", "10")).Revision.ToString(CultureInfo.InvariantCulture);
        Assert.True((await node.Client.SetAsync("price", "0")).IsSuccess);
        string[] undo = ["restore", "--until", right, "--key", "price", "--yes", "--save", home.Sub("saved")];

        var listed = await node.Client.SendAsync(HttpMethod.Get, $"{FilesPath}?node=host2");
        var own = listed.Json.GetProperty("backup").GetProperty("file").GetString()!;
        var relayed = await node.Client.SendAsync(HttpMethod.Get, $"{FilesPath}/{own}?node=host2");
        Assert.Equal(await File.ReadAllBytesAsync(Path.Combine(followed.Backups, own)), relayed.Body);
        Assert.Equal(HttpStatusCode.NotFound, (await node.Client.SendAsync(HttpMethod.Get, $"{FilesPath}/{own}?node=host3")).Status);
        Assert.Equal(HttpStatusCode.NotFound, (await node.Client.SendAsync(HttpMethod.Get, $"{FilesPath}?node=stranger")).Status);

        var refused = await node.OperateAsync([.. undo, "--token-file", writer]);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("no right 'backup'", refused.Errors, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(home.Path));

        var leader = (await node.Client.ClusterAsync()).Leader;
        var hanging = followed.Cluster.Nodes.First(other => other != node && other.Name != leader);
        hanging.Pause();
        var undone = await node.OperateAsync([.. undo, "--token-file", undoer]);
        Assert.True(undone.ExitCode == 0, undone.Errors);
        Assert.Contains($"the files of {hanging.Name} are left out", undone.Errors, StringComparison.Ordinal);
        Assert.Equal("10", (await node.Client.GetAsync("price")).Text);
    }

    [Theory]
    [InlineData("restore", "--until", "10m", "--missing")]
    [InlineData("restore", "--until", "10m", "--spread")]
    [InlineData("restore", "--key", "price")]
    [InlineData("restore", "", "--until", "10m", "--key", "price")]
    [InlineData("backup", "history")]
    public async Task Only_an_undo_and_the_history_of_a_key_work_without_files(params string[] command)
    {
        var unused = FormattableString.Invariant($"http://127.0.0.1:{FreePorts.Next()}");

        Assert.Equal(2, (await RunAsync([.. command, "--address", unused])).ExitCode);
    }

    /// <summary>Sends each request for files to the next node, and hides the members' own addresses.</summary>
    private static TamperingProxy CreateBalancer(ClusterUnderTest cluster, Action<string> onFileRequest)
    {
        var gate = new Lock();
        var turn = 0;
        return new TamperingProxy(cluster.Nodes[0], async (request, send) =>
        {
            if (request.Path.StartsWith(FilesPath, StringComparison.Ordinal))
            {
                lock (gate)
                {
                    onFileRequest(request.Path);
                }

                var next = cluster.Nodes[Interlocked.Increment(ref turn) % cluster.Nodes.Length];
                return await next.Client.SendAsync(HttpMethod.Get, request.Path);
            }

            var answer = await send();
            if (request.Path != "/v1/cluster")
            {
                return answer;
            }

            var unused = FormattableString.Invariant($"127.0.0.1:{FreePorts.Next()}");
            var view = cluster.Nodes.Aggregate(
                answer.Text, (text, node) => text.Replace(new Uri(node.Url).Authority, unused, StringComparison.Ordinal));
            return answer with { Body = Encoding.UTF8.GetBytes(view) };
        });
    }

    private async Task<ProgramResult> RunAsync(params string[] command)
    {
        var result = await KevaProcess.RunAsync(command, environment: Environment, directory: home.Path);
        output.WriteLine(result.Output + result.Errors);
        return result;
    }
}
