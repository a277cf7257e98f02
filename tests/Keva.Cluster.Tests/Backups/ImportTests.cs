using System.Globalization;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Backups;

/// <summary><c>keva export</c> and <c>keva import</c>, including the export formats of other stores.</summary>
public sealed class ImportTests(ITestOutputHelper output) : IDisposable
{
    // As the two programs print it; the values are "hello", "" and the bytes ff 00.
    private const string ConsulExport =
        "[\n\t{\n\t\t\"key\": \"app/name\",\n\t\t\"flags\": 0,\n\t\t\"value\": \"aGVsbG8=\"\n\t},\n\t{\n\t\t\"key\": \"app/\",\n"
            + "\t\t\"flags\": 42,\n\t\t\"value\": \"\"\n\t},\n"
            + "\t{\n\t\t\"key\": \"app/ünï\",\n\t\t\"flags\": 0,\n\t\t\"value\": \"/wA=\"\n\t}\n]\n";

    private const string EtcdExport =
        """{"header":{"cluster_id":14841639068965178418,"member_id":10276657743932975437,"revision":9,"raft_term":2},"kvs":["""
            + """{"key":"YXBwL25hbWU=","create_revision":2,"mod_revision":2,"version":1,"value":"aGVsbG8="},"""
            + """{"key":"YXBwLw==","create_revision":3,"mod_revision":3,"version":1,"lease":7587848390000000000},"""
            + """{"key":"YXBwL8O8bsOv","create_revision":4,"mod_revision":8,"version":2,"value":"/wA="},{"key":"/w==","create_revision":4,"mod_revision":8,"version":2,"value":"YQ=="}],"count":4}"""
            + "\n";

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait(Tier.Name, Tier.Release)]
    public async Task An_import_skips_existing_keys_whose_values_are_too_large_for_one_forwarded_answer()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4);
        await cluster.CreateSpacesAsync("big/");
        var node = cluster.AllBut(await cluster.ReplicasOfAsync("big/")).Single();
        var keys = Enumerable.Range(0, 25).Select(number => $"big/{number}").ToArray();
        foreach (var key in keys[1..])
        {
            Assert.True((await node.Client.SetAsync(key, new byte[1_000_000])).IsSuccess);
        }

        var file = directory.Sub("small.jsonl");
        await File.WriteAllLinesAsync(file, keys.Select(key => $$"""{"key":"{{key}}","val":"small"}"""));

        await node.DoAsync("import", file, "--create");

        Assert.Equal("small", (await node.Client.GetAsync(keys[0])).Text);
        Assert.Equal(1_000_000, (await node.Client.GetAsync(keys[1])).Body.Length);
    }

    [Fact]
    public async Task An_import_that_would_leave_out_keys_fails_before_it_writes()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var node = cluster.Nodes[0];
        var truncated = EtcdExport.Replace("\"count\":4", "\"more\":true,\"count\":9", StringComparison.Ordinal);

        var firstPage = await node.OperateAsync("import", directory.WriteFile("etcd.json", truncated));
        var beyondTheEnd = await node.OperateAsync("import", directory.WriteFile("consul.json", ConsulExport), "--skip", "4");

        Assert.Equal((1, 1), (firstPage.ExitCode, beyondTheEnd.ExitCode));
        Assert.Contains("'more'", firstPage.Errors, StringComparison.Ordinal);
        Assert.Contains("--skip", beyondTheEnd.Errors, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NoContent, (await node.Client.GetAsync("app/name")).Status);
    }

    [Fact]
    public async Task Importing_an_export_is_idempotent()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var node = cluster.Nodes[0];
        string[] keys = ["plain", "with \"quotes\" and \t", "ключ", "😀/a"];
        foreach (var key in keys)
        {
            Assert.True((await node.Client.SetAsync(key, $"value of {key}")).IsSuccess);
        }

        Assert.True((await node.Client.SetAsync("bytes", [0xff, 0, 1])).IsSuccess);
        Assert.True((await node.Client.SendAsync(HttpMethod.Put, "/v1/storage/key/ends?ttl=1h", [])).IsSuccess);

        var exported = await node.OperateAsync("export");
        Assert.Equal((0, ""), (exported.ExitCode, exported.Errors));
        Assert.DoesNotContain(exported.OutputBytes, one => one >= 0x80);
        var file = directory.WriteFile("keys.jsonl", exported.Output);
        Assert.Equal("keys deleted", await DeleteAllAsync(node, keys.Length + 2));
        for (var round = 0; round < 2; round++)
        {
            Assert.Equal("6 keys imported", (await node.OperateAsync("import", file)).Output.Trim());
            Assert.Equal(WithoutTimes(exported.Output), WithoutTimes((await node.OperateAsync("export")).Output));
        }

        Assert.InRange(int.Parse((await node.Client.GetAsync("ends")).Headers["Keva-Ttl"], CultureInfo.InvariantCulture), 3_500, 3_600);

        Assert.True((await node.Client.SetAsync("plain", "mine")).IsSuccess);
        Assert.True((await node.Client.DeleteAsync("bytes")).IsSuccess);
        Assert.Equal("1 key imported, 5 existed already", (await node.OperateAsync("import", file, "--create")).Output.Trim());
        Assert.Equal("mine", (await node.Client.GetAsync("plain")).Text);
    }

    [Fact]
    public async Task A_truncated_file_imports_nothing_and_the_skip_option_resumes_an_import()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var node = cluster.Nodes[0];
        var lines = Enumerable.Range(0, 1_000).Select(number => $$"""{"key":"k/{{number:0000}}","val":"{{number}}"}""").ToArray();
        var file = directory.WriteFile("keys.jsonl", string.Join('\n', lines[..900]) + "\n{\"key\":\"k/0900\",\"va");
        var broken = await node.OperateAsync("import", file);
        Assert.Equal(1, broken.ExitCode);
        Assert.Contains("line 901: it ends here in the middle", Assert.Single(broken.ErrorLines), StringComparison.Ordinal);
        Assert.Equal("", (await node.OperateAsync("export")).Output);

        directory.WriteFile("keys.jsonl", string.Join("\r\n", lines));
        var rest = await node.OperateAsync("import", file, "--skip", "900");
        Assert.True(rest.ExitCode == 0, rest.Errors);
        Assert.Equal(lines[900..], (await node.OperateAsync("export")).Output.TrimEnd().Split('\n'));
    }

    [Fact]
    public async Task A_dry_run_reports_refused_keys_and_changes_nothing()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var node = cluster.Nodes[0];
        var (longKey, longValue) = (new string('k', 5_000), new string('v', (1 << 20) + 1));
        string[] lines =
            [LineOf("app/a", "1"), LineOf("app/long", longValue), LineOf(longKey, "1"), LineOf("app/b", "22"), LineOf("app/c", "")];
        var file = directory.WriteFile("keys.jsonl", string.Join('\n', lines));
        var tried = await node.OperateAsync("import", file, "--dry-run");
        Assert.Equal((1, "3 keys can be imported; nothing was changed"), (tried.ExitCode, tried.Output.Trim()));
        Assert.Equal(2, tried.ErrorLines.Length);
        Assert.Contains("'app/long': ", tried.Errors, StringComparison.Ordinal);
        Assert.Contains("kkk…': ", tried.Errors, StringComparison.Ordinal);
        Assert.Equal("", (await node.OperateAsync("export")).Output);

        var (admin, app) = (directory.Sub("admin"), directory.Sub("app"));
        var made = await node.OperateAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory, "--output", admin);
        Assert.True(made.ExitCode == 0, made.Errors);
        Assert.Equal(
            0,
            (await node.OperateAsync("token", "create", "app", "--allow", "write:app/*", "--output", app, "--token-file", admin)).ExitCode);
        directory.WriteFile("keys.jsonl", string.Join('\n', LineOf("app/a", "1"), LineOf("shop/a", "1")));
        var forbidden = await node.OperateAsync("import", file, "--dry-run", "--token-file", app);
        Assert.Equal(1, forbidden.ExitCode);
        Assert.Contains("write:shop/a", Assert.Single(forbidden.ErrorLines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Importing_the_output_of_list_keeps_TTLs()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var node = cluster.Nodes[0];
        Assert.True((await node.Client.SendAsync(HttpMethod.Put, "/v1/storage/key/ends?ttl=1h", "x"u8.ToArray())).IsSuccess);
        var file = directory.WriteFile("list.json", (await node.OperateAsync("kv", "list", "--values", "--format", "json")).Output);
        Assert.True((await node.Client.DeleteAsync("ends")).IsSuccess);

        Assert.Equal("1 key imported", (await node.OperateAsync("import", file)).Output.Trim());

        Assert.InRange(int.Parse((await node.Client.GetAsync("ends")).Headers["Keva-Ttl"], CultureInfo.InvariantCulture), 3_400, 3_600);
    }

    [Fact]
    public async Task Import_reads_Consul_and_etcd_exports_and_reports_flags_and_leaves_out_keys_with_a_lease()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var node = cluster.Nodes[0];
        (string, int, int, string)[] exports =
            [(ConsulExport, 0, 3, "keys with flags"), (EtcdExport, 1, 2, "left out 'app/': it ends with a lease")];
        foreach (var (text, exitCode, count, said) in exports)
        {
            var imported = await node.OperateAsync("import", directory.WriteFile("theirs.json", text));
            Assert.Equal((exitCode, $"{count} keys imported"), (imported.ExitCode, imported.Output.Trim()));
            Assert.Contains(said, imported.Errors, StringComparison.Ordinal);
            Assert.Equal("hello", (await node.Client.GetAsync("app/name")).Text);
            Assert.Equal([0xff, 0], (await node.Client.GetAsync("app/ünï")).Body);
            Assert.Equal("keys deleted", await DeleteAllAsync(node, count));
        }
    }

    [Fact]
    public async Task An_import_leaves_out_a_key_that_has_expired_since_the_export()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var node = cluster.Nodes[0];
        var file = directory.WriteFile(
            "old.jsonl", """{"key":"login","val":"1","ttl":"60s","expires":"2020-01-01T00:00:00Z"} {"key":"user","val":"1"}""");

        var imported = await node.OperateAsync("import", file);

        Assert.Equal((0, "1 key imported"), (imported.ExitCode, imported.Output.Trim()));
        Assert.Contains("expired since the export: 1", imported.Errors, StringComparison.Ordinal);
        Assert.Equal("""{"key":"user","val":"1"}""", (await node.DoAsync("export")).Trim());
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    public async Task Import_reads_common_text_encodings(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        byte[] file = [.. encoding.Preamble, .. encoding.GetBytes(ConsulExport.ReplaceLineEndings("\r\n"))];
        var read = await KevaProcess.RunAsync(["import", "--dry-run", "--address", $"http://127.0.0.1:{FreePorts.Next()}"], file);
        Assert.Equal((0, "3 keys can be imported; nothing was changed"), (read.ExitCode, read.Output.Trim()));
        Assert.Contains("only the file was checked", read.Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{\"key\":\"a\"}", "there is neither 'val' nor 'val64'")]
    [InlineData("{\"val\":\"a\"}", "there is no 'key'")]
    [InlineData("{\"key\":\"a\",\"val\":\"1\",\"tll\":\"5s\"}", "there is no property 'tll'")]
    [InlineData("{\"key\":\"a\",\"val64\":\"?\"}", "'val64' is not base64")]
    [InlineData("{\"key\":\"a\",\"val\":\"1\"}\nkey b", "line 2, byte 1: this is no JSON")]
    [InlineData("{\"key\":\"\u00e9\",\"val\":\"1\"}", "save it as UTF-8")]
    [InlineData("app/name\nhello\n", "this is no JSON")]
    [InlineData("COLOR=blue\n", "this is no JSON")]
    [InlineData("color: blue\n", "this is no JSON")]
    [InlineData("key,value\ncolor,blue\n", "this is no JSON")]
    [InlineData("{\"color\":\"blue\"}", "there is no 'key', but 'color'")]
    [InlineData("[{\"key\":\"color\",\"value\":\"blue\"}]", "call it 'val' if it is text, and 'val64' if it is base64")]
    [InlineData("{\"db\":0,\"key\":\"color\",\"ttl\":-1,\"type\":\"string\",\"value\":\"blue\"}", "call it 'val' if it is text")]
    [InlineData("{\"key\":\"a\",\"flags\":0,\"value\":\"YQ==\",\"ttl\":60}", "a key of Consul has no property 'ttl'")]
    [InlineData("{\"kvs\":[{\"key\":\"YQ==\",\"mod_revision\":1},{\"key\":\"Yg==\",\"mod_revision\":1}]}", "without --keys-only")]
    [InlineData("{\"key\":\"a\",\"val\":\"1\",\"tags\":[]}", "'tags' is a list")]
    [InlineData("{\"tags\":[],\"key\":\"a\",\"val\":\"1\"}", "a key cannot have a list")]
    [InlineData("{\"more\":true,\"keys\":[{\"key\":\"a\",\"val\":\"1\"}]}", "it is not complete")]
    [InlineData("", "there is nothing in it")]
    [InlineData(" \n", "there is nothing in it")]
    [InlineData("\u001f\u008b\u0008\0", "gzip -dc FILE | keva import")]
    public async Task Malformed_input_is_refused_with_its_position_and_the_reason(string text, string reason)
    {
        var refused = await KevaProcess.RunAsync(["import", "--dry-run"], Encoding.Latin1.GetBytes(text));
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains(reason, Assert.Single(refused.ErrorLines), StringComparison.Ordinal);
    }

    private static string LineOf(string key, string value) => $$"""{"key":"{{key}}","val":"{{value}}"}""";

    private static async Task<string> DeleteAllAsync(NodeUnderTest node, int count)
    {
        var keys = (await node.OperateAsync("kv", "list")).Output.TrimEnd().Split('\n');
        Assert.Equal(count, keys.Length);
        foreach (var first in "abcdefghijklmnopqrstuvwxyzкл😀".EnumerateRunes())
        {
            await node.Client.SendAsync(HttpMethod.Delete, "/v1/storage/keys?prefix=" + Uri.EscapeDataString(first.ToString()));
        }

        Assert.Equal("", (await node.OperateAsync("kv", "list")).Output);
        return "keys deleted";
    }

    private static string WithoutTimes(string exported) =>
        Regex.Replace(exported, "\"ttl\":\"\\d+s\",\"expires\":\"[^\"]+\"", "", RegexOptions.None, TimeSpan.FromSeconds(1));
}
