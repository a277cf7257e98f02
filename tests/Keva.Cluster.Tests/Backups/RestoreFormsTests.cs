using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Backups;

/// <summary>What each form of <c>keva restore</c> does with a whole, a partial, a damaged and an interrupted backup.</summary>
public sealed class RestoreFormsTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [FactOnLinux]
    public async Task Each_form_changes_nothing_unless_the_backup_has_what_that_form_needs()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await cluster.CreateSpacesAsync("a/");
        await node.WriteToAllAsync(["a/", "b/"]);
        var whole = await DownloadAsync(node);
        await EmptyAsync(node);
        var withoutSpace = Describe(await DownloadAsync(node), description => description["spaces"]![0]!["missing"] = true);
        var withoutPart = Describe(whole, description => description["parts"] = JsonNode.Parse(
            """[{"prefix":"part:1","group":9,"last_term":0,"last_index":0,"missing":true}]"""));
        byte[][] backups = [whole[..^1], withoutSpace, withoutPart, whole];

        // The exit codes for a damaged backup, for one without the space, for one without a part, and for a whole one.
        (string Form, string ExitCodes)[] table =
        [
            ("--working-directory NEW", "1 0 1 0"),
            ("--missing", "1 0 0 0"),
            ("--missing --space a/", "1 0 0 0"),
            ("--missing --prefix a/", "1 1 0 0"),
            ("--replace --yes --prefix a/ --save NEW", "1 1 1 0"),
            ("--space a/", "1 1 0 0"),
            ("--spread", "1 5 5 0"),
        ];
        foreach (var (form, exitCodes) in table)
        {
            await InterruptAsync(node, form, whole[..^10]);
            var results = await backups.ToAsyncEnumerable().Select((backup, _, _) => RestoreAsync(node, form, backup)).ToArrayAsync();
            Assert.Equal((form, exitCodes), (form, string.Join(' ', results.Select(result => result.ExitCode))));
            Assert.Contains("is not whole", results[0].Errors, StringComparison.Ordinal);
            Assert.Empty(results[^1].Errors);
        }
    }

    private static async Task<byte[]> DownloadAsync(NodeUnderTest node) => (await node.Client.SendAsync(HttpMethod.Get, "/v1/backup")).Body;

    /// <summary>Changes the description of a backup, and renews the checksum.</summary>
    private static byte[] Describe(byte[] backup, Action<JsonNode> change)
    {
        const int Start = 17;
        var end = Start + BinaryPrimitives.ReadInt32LittleEndian(backup.AsSpan(Start - sizeof(int)));
        var description = JsonNode.Parse(backup.AsSpan(Start..end))!;
        change(description);
        var json = Encoding.UTF8.GetBytes(description.ToJsonString());
        byte[] content = [.. backup[..Start], .. json, .. backup[end..^SHA256.HashSizeInBytes]];
        BinaryPrimitives.WriteInt32LittleEndian(content.AsSpan(Start - sizeof(int)), json.Length);
        return [.. content, .. SHA256.HashData(content)];
    }

    /// <summary>Returns whether the cluster had the key of the space.</summary>
    private static async Task<bool> EmptyAsync(NodeUnderTest node)
    {
        var hadKey = (await node.Client.GetAsync("a/probe")).Text == "x";
        Assert.True((await node.Client.DeleteAsync("a/probe")).IsSuccess && (await node.Client.DeleteAsync("b/probe")).IsSuccess);
        return hadKey;
    }

    private static string[] CommandOf(NodeUnderTest node, string form, string file, string created) =>
        ["restore", file, .. form.Split(' ').Select(word => word == "NEW" ? created : word), "--address", node.Url];

    private string NewPath() => directory.Sub(Path.GetRandomFileName());

    private async ValueTask<ProgramResult> RestoreAsync(NodeUnderTest node, string form, byte[] backup)
    {
        var (file, created) = (NewPath(), NewPath());
        await File.WriteAllBytesAsync(file, backup);
        var result = await KevaProcess.RunAsync(CommandOf(node, form, file, created));
        output.WriteLine($"{form}: {result.ExitCode} {result.Output}{result.Errors}");
        var hasWritten = await EmptyAsync(node) || Path.Exists(created);
        Assert.True(result.ExitCode == 0 ? hasWritten || backup.AsSpan().IndexOf("a/probe"u8) < 0 : !hasWritten);
        return result;
    }

    private async Task InterruptAsync(NodeUnderTest node, string form, byte[] beginning)
    {
        var (pipe, created) = (NewPath(), NewPath());
        await BashCommand.RunAsync($"mkfifo '{pipe}'", directory.Path, new Dictionary<string, string>());
        await using var restore = KevaProcess.Start(CommandOf(node, form, pipe, created));
        await using (var input = new FileStream(pipe, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0))
        {
            await input.WriteAsync(beginning);
            restore.Send(UnixSignal.Terminate);
        }

        Assert.NotEqual(0, (await restore.WaitForEndAsync()).ExitCode);
        Assert.False(await EmptyAsync(node) || Path.Exists(created));
    }
}
