using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using static Keva.Cluster.Tests.Backups.ChangeSteps;

namespace Keva.Cluster.Tests.Backups;

/// <summary>Somebody overwrites a prefix by mistake, and <c>keva restore --replace</c> makes it what it was.</summary>
public sealed partial class ReplaceTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly TemporaryDirectory backups = new();

    public void Dispose()
    {
        directory.Dispose();
        backups.Dispose();
    }

    [Fact]
    public async Task One_command_makes_a_prefix_what_it_was_and_spares_all_other_keys()
    {
        string[] settings = [.. SettingsFor(backups.Path), "store.evict-prefixes=a/cache/"];
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, settings);
        var node = cluster.Nodes[0];
        await node.WaitUntilChangesAreSavedAsync();
        await SetAsync(node, "old", "a/changed", "a/deleted", "a/same", "a/bound", "a/cache/1", "b/other");
        await PutAsync(node, "a/lasting", "old", "?ttl=1h");
        await node.SpreadAsync(parts: 2);
        await node.WaitForEndOfMoveAsync();
        var moment = await PutAsync(node, "a/expired", "old", "?ttl=1s");
        var created = await node.Client.SendAsync(HttpMethod.Post, "/v1/sessions", """{"ttl":"5m"}"""u8.ToArray());
        var session = created.Json.GetProperty("id").GetString();
        await PutAsync(node, "a/bound", "new", $"?session={session}");
        await PutAsync(node, "a/ephemeral", "new", $"?session={session}");
        Assert.True((await node.Client.DeleteAsync("a/deleted")).IsSuccess);
        await Eventually.BecomesTrueAsync(async () => (await node.Client.GetAsync("a/expired")).Text == "", "the key expires");
        await WaitForRevisionAsync(backups.Path, await SetAsync(node, "new", "a/changed", "a/added", "a/lasting", "a/cache/1", "b/other"));

        var unconfirmed = await node.OperateAsync(Replace(moment, "saved"));
        Assert.Equal(1, unconfirmed.ExitCode);
        Assert.Matches("3 keys to change, 1 to delete, 1 is as it was; 1 have expired since.*; 3 stay", unconfirmed.Output);
        Assert.Equal("new", (await node.Client.GetAsync("a/changed")).Text);
        await node.DoAsync([.. Replace(moment, "saved"), "--yes"]);

        Assert.Equal("old old old old", await GetAsync(node, "a/changed", "a/deleted", "a/same", "a/lasting"));
        Assert.Equal("new new new new", await GetAsync(node, "a/bound", "a/ephemeral", "a/cache/1", "b/other"));
        Assert.Equal(HttpStatusCode.NoContent, (await node.Client.GetAsync("a/added")).Status);
        Assert.Contains("\"ttl\":\"35", await node.DoAsync("export", "a/lasting"), StringComparison.Ordinal);
        Assert.Contains("""{"key":"a/added","val":"new"}""", await File.ReadAllTextAsync(directory.Sub("saved")), StringComparison.Ordinal);
        Assert.Contains("exists", (await node.OperateAsync([.. Replace(moment, "saved"), "--yes"])).Errors, StringComparison.Ordinal);

        await WaitForRevisionAsync(backups.Path, (await node.Client.GetAsync("a/changed")).TaggedRevision);
        var history = await KevaProcess.RunAsync("backup", "history", backups.Path, "a/changed");
        Assert.Equal(["old", "new", "old"], history.Output.Trim().Split('\n').Select(line => line.Split(' ')[^1]));
    }

    [Fact]
    public async Task The_printed_command_finishes_an_interrupted_replacement()
    {
        const int Keys = 5000;
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, settings: SettingsFor(backups.Path));
        var node = cluster.Nodes[0];
        await node.WaitUntilChangesAreSavedAsync();
        await BulkLoad.RunAsync([node.UserPort], connections: 8, Keys, "old"u8.ToArray());
        await WaitForRevisionAsync(backups.Path, await SetAsync(node, "x", "other"));
        await node.WaitUntilEarlierWritesAreSavedAsync();
        var before = Now();
        await node.WaitUntilEarlierWritesAreSavedAsync();
        var mistake = await node.Client.SendAsync(HttpMethod.Delete, "/v1/storage/keys?prefix=bulk/");
        await WaitForRevisionAsync(backups.Path, mistake.Revision);

        string[] replace = ["restore", backups.Path, "--until", before, "--prefix", "bulk/", "--replace", "--yes"];
        await using var first = KevaProcess.Start([.. replace, "--save", directory.Sub("1"), "--address", node.Url]);
        await Eventually.BecomesTrueAsync(
            () => Continuation().IsMatch(first.Output) || first.HasExited, "the command prints how to finish");
        await first.KillAsync();
        Assert.True(Continuation().IsMatch(first.Output), first.Errors);
        var command = Continuation().Match(first.Output).Groups["arguments"].Value.Split(' ');
        var second = await KevaProcess.RunAsync([.. command, "--save", directory.Sub("2")]);

        Assert.True(second.ExitCode == 0, second.Errors);
        Assert.DoesNotContain(before, command, StringComparer.Ordinal);
        Assert.Equal(Keys, (await node.DoAsync("export", "bulk/")).AsSpan().Count("old"));
    }

    [Fact]
    public async Task One_key_is_undone_alone_and_a_key_that_was_renewed_since_stays()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, settings: SettingsFor(backups.Path));
        var node = cluster.Nodes[0];
        await node.WaitUntilChangesAreSavedAsync();
        var moment = await SetAsync(node, "old", "Shipping");
        await WaitForRevisionAsync(backups.Path, await SetAsync(node, "new", "Shipping", "ShippingWeight"));
        string[] restore = ["restore", backups.Path, "--until", $"{moment}"];

        var preview = await node.OperateAsync([.. restore, "--prefix", "Ship", "--replace"]);
        Assert.Matches("(?s)change.*Shipping.*delete.*ShippingWeight", preview.Output);
        await node.DoAsync([.. restore, "--key", "Shipping", "--yes", "--save", directory.Sub("1")]);
        Assert.Equal("old new", await GetAsync(node, "Shipping", "ShippingWeight"));
        string[][] mistakes = [["--key", "Shiping"], ["--prefix", "ship", "--replace"], ["--key", "Shiping", "--missing"]];
        foreach (var mistake in mistakes)
        {
            var refused = await node.OperateAsync([.. restore, .. mistake]);
            Assert.Equal(1, refused.ExitCode);
            Assert.Matches($"nothing was restored.*'{mistake[1]}'", refused.Errors);
        }

        var tooEarly = await node.OperateAsync(["restore", backups.Path, "--until", "1h", "--prefix", "Ship", "--replace", "--yes"]);
        Assert.Matches("run: .*--replace.*--until", tooEarly.Errors);
        Assert.DoesNotContain("--yes", tooEarly.Errors, StringComparison.Ordinal);

        Assert.Empty(await SpansAsync(Directory.CreateDirectory(directory.Sub("empty")).FullName));

        moment = await PutAsync(node, "a/renewed", "old", "?ttl=1s");
        await PutAsync(node, "a/renewed", "new", "?ttl=1h");
        await PutAsync(node, "clock", "old", "?ttl=1s");
        await Eventually.BecomesTrueAsync(async () => (await node.Client.GetAsync("clock")).Text == "", "the old deadline passes");
        await WaitForRevisionAsync(backups.Path, await SetAsync(node, "x", "other"));
        await node.DoAsync([.. Replace(moment, "2"), "--yes"]);
        Assert.Equal("old", await GetAsync(node, "a/renewed"));
    }

    [Fact]
    public async Task At_a_quota_a_restore_or_an_import_fails_only_if_its_result_does_not_fit()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, ["store.quotas=q/=10KiB"]);
        var node = cluster.Nodes[0];
        var backup = directory.Sub("good.backup");
        var good = new string('g', 4000);
        var junk = new string('j', 4900);
        await SetAsync(node, good, "q/a/1", "q/a/2");
        await node.DoAsync("backup", backup);
        await SetAsync(node, "", "q/a/1", "q/a/2");
        await SetAsync(node, junk, "q/a/junk", "q/other");
        string[] restore = ["restore", backup, "--prefix", "q/a/"];

        Assert.Contains("2 existed", await node.DoAsync([.. restore, "--missing"]), StringComparison.Ordinal);
        var refused = await node.OperateAsync([.. restore, "--replace", "--yes", "--save", directory.Sub("1")]);
        Assert.Equal(1, refused.ExitCode);
        Assert.Matches("does not fit.*quota of 'q/'", refused.Errors);

        Assert.True((await node.Client.DeleteAsync("q/other")).IsSuccess);
        await SetAsync(node, junk, "q/a/2", "q/a/junk");
        var advised = refused.Errors.Split("To finish, run: keva ")[1].Trim().Split(' ');
        var finished = await KevaProcess.RunAsync([.. advised, "--save", directory.Sub("2")]);
        Assert.True(finished.ExitCode == 0, finished.Errors);
        Assert.Equal($"{good} {good} ", await GetAsync(node, "q/a/1", "q/a/2", "q/a/junk"));

        // The saved keys fit only once q/a/1 is empty again.
        Assert.Equal("3 keys imported", (await node.DoAsync("import", directory.Sub("2"))).Trim());
        Assert.Equal($" {junk} {junk}", await GetAsync(node, "q/a/1", "q/a/2", "q/a/junk"));
    }

    [Fact]
    public async Task The_files_of_another_cluster_are_named_and_never_only_delete()
    {
        await using var other = await ClusterUnderTest.StartAsync(output, size: 1, settings: SettingsFor(backups.Path));
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await other.Nodes[0].WaitUntilChangesAreSavedAsync();
        var moment = await SetAsync(other.Nodes[0], "foreign", "a/1");
        await WaitForRevisionAsync(backups.Path, moment);
        await SetAsync(node, "own", "orders/1");

        var refused = await node.OperateAsync("restore", backups.Path, "--until", "latest", "--prefix", "orders/", "--replace", "--yes");
        var filled = await node.OperateAsync([.. Replace(moment, "saved"), "--yes"]);

        Assert.Equal((1, 0), (refused.ExitCode, filled.ExitCode));
        Assert.All([refused, filled], run => Assert.Contains("another cluster", run.Output + run.Errors, StringComparison.Ordinal));
        Assert.Equal("own foreign", await GetAsync(node, "orders/1", "a/1"));
    }

    [Theory]
    [InlineData("--until", "10m", "--key", "a", "--prefix", "a")]
    [InlineData("--until", "10m", "--replace")]
    [InlineData("--until", "10m", "--prefix", "a/", "--replace", "--missing")]
    [InlineData("--until", "10m", "--prefix", "a/", "--replace", "--spread")]
    [InlineData("--until", "10m", "--prefix", "", "--replace")]
    [InlineData("--until", "14:03", "--prefix", "a/", "--replace")]
    [InlineData("--until", "2027-01-05", "14:03", "--prefix", "a/", "--replace")]
    [InlineData("--cluster", "00aa", "--missing")]
    public async Task Options_that_do_not_fit_together_are_refused(params string[] options)
    {
        var unused = FormattableString.Invariant($"http://127.0.0.1:{FreePorts.Next()}");

        Assert.Equal(2, (await KevaProcess.RunAsync(["restore", backups.Path, "--address", unused, .. options])).ExitCode);
    }

    [GeneratedRegex(@"finish it with: keva (?<arguments>.*)\n", RegexOptions.None, matchTimeoutMilliseconds: -1)]
    private static partial Regex Continuation();

    private static async Task<long> PutAsync(NodeUnderTest node, string key, string value, string query = "")
    {
        var answer = await node.Client.SendAsync(HttpMethod.Put, NodeClient.PathOf(key) + query, Encoding.UTF8.GetBytes(value));
        Assert.True(answer.IsSuccess, answer.ToString());
        return answer.Revision;
    }

    private static async Task<long> SetAsync(NodeUnderTest node, string value, params string[] keys) =>
        (await Task.WhenAll(keys.Select(key => PutAsync(node, key, value)))).Max();

    private static async Task<string> GetAsync(NodeUnderTest node, params string[] keys) =>
        string.Join(' ', (await Task.WhenAll(keys.Select(key => node.Client.GetAsync(key)))).Select(answer => answer.Text));

    private string[] Replace(long revision, string saved) =>
        ["restore", backups.Path, "--until", $"{revision}", "--prefix", "a/", "--replace", "--save", directory.Sub(saved)];
}
