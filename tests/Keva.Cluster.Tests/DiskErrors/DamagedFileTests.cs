using System.Text;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.DiskErrors;

/// <summary>Data files with corrupted bytes.</summary>
public sealed class DamagedFileTests(ITestOutputHelper output)
{
    private const int Keys = 3_000;
    private const string Needle = "a value that can be found in a file";
    private const string Victim = "the one value that gets damaged";

    [Fact]
    public async Task A_node_with_a_damaged_file_refuses_to_start_and_names_the_file()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(
            output, settings: [.. ElectionTimeouts.Quick, "journal.checkpoint-interval=200ms"]);
        var damaged = cluster.AllBut(await cluster.LeaderAsync())[0];
        var others = cluster.AllBut(damaged);
        Assert.True((await others[0].Client.SetAsync("victim", Victim)).IsSuccess);
        await BulkLoad.RunAsync(others.Select(node => node.UserPort).ToArray(), connections: 16, Keys, Encoding.ASCII.GetBytes(Needle));
        Assert.Equal(Needle, (await damaged.Client.GetAsync(BulkLoad.KeyOf(Keys - 1))).Text);

        // An orderly stop leaves everything in the main file.
        Assert.Equal(0, (await damaged.StopAsync()).ExitCode);
        foreach (var name in new[] { "journal.db", "checkpoint.db" })
        {
            var file = Path.Combine(damaged.DataDirectory, name);
            var whole = await File.ReadAllBytesAsync(file);
            foreach (var damage in new Action<byte[], int>[] { FlipByteInValue, OverwritePage })
            {
                var bytes = whole.ToArray();
                CopiesOfVictim(whole).ForEach(at => damage(bytes, at));
                await File.WriteAllBytesAsync(file, bytes);
                await RefusesToStartAsync(damaged, file);
            }

            await File.WriteAllBytesAsync(file, whole);
        }

        foreach (var node in others)
        {
            Assert.True((await node.Client.SetAsync("after " + node.Name, "x")).IsSuccess);
            Assert.Equal(Needle, (await node.Client.GetAsync(BulkLoad.KeyOf(0))).Text);
        }

        // With its original files restored, the node works again.
        damaged.Start();
        await damaged.WaitUntilReadyAsync();
        Assert.Equal("x", (await damaged.Client.GetAsync("after " + others[0].Name)).Text);
    }

    [Fact]
    public async Task A_node_that_lacks_a_file_refuses_to_start_and_says_which()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 2, settings: ElectionTimeouts.Quick);
        var node = cluster.Nodes[1];
        await node.StopAsync();
        foreach (var name in new[] { "node.json", "journal.db" })
        {
            var file = Path.Combine(node.DataDirectory, name);
            var whole = await File.ReadAllBytesAsync(file);
            File.Delete(file);
            node.Start();
            var end = await node.Process.WaitForEndAsync();
            Assert.Equal(1, end.ExitCode);
            Assert.Contains(file, Assert.Single(end.ErrorLines), StringComparison.Ordinal);
            Assert.False(File.Exists(file), "no other file takes its place");
            await File.WriteAllBytesAsync(file, whole);
        }
    }

    private async Task RefusesToStartAsync(NodeUnderTest node, string file)
    {
        node.Start();
        var end = await node.Process.WaitForEndAsync();
        Assert.Equal(1, end.ExitCode);
        var said = Assert.Single(end.ErrorLines, line => line.StartsWith("keva: ", StringComparison.Ordinal));
        output.WriteLine(said);
        Assert.Contains(file, said, StringComparison.Ordinal);
        Assert.Contains("Check the disk", said, StringComparison.Ordinal);
        Assert.InRange(end.ErrorLines.Count(line => line.Contains("   at ", StringComparison.Ordinal)), 0, 1);
    }

    // SQLite leaves old copies of a value in unused space, where damage does no harm. Only one of the copies is in use.
    private static List<int> CopiesOfVictim(byte[] file)
    {
        var value = Encoding.ASCII.GetBytes(Victim);
        var copies = Enumerable.Range(0, file.Length).Where(at => file.AsSpan(at).StartsWith(value)).ToList();
        Assert.NotEmpty(copies);
        return copies;
    }

    private static void OverwritePage(byte[] bytes, int at)
    {
        const int PageSize = 4096;
        bytes.AsSpan(at / PageSize * PageSize, PageSize).Fill(0xA5);
    }

    private static void FlipByteInValue(byte[] bytes, int at) => bytes[at + 5] ^= 0x20;
}
