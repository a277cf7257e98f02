using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Repairs;

namespace Keva.Cluster.Tests.DiskErrors;

/// <summary>Steps that the sweeps of disk errors share.</summary>
internal static class DiskSteps
{
    public const string Space = "space/";

    private static readonly string[] Settings = ["journal.wal-bytes=1MiB", "journal.retry-interval=100ms", .. ElectionTimeouts.Quick];

    public static string[] KeysOf(string prefix) => [$"{prefix}1", $"{prefix}2", $"{prefix}3"];

    public static NodeUnderTest NodeIn(string directory, string name = "host1", params string[] settings) =>
        new(name, configFile: null, directory, [.. Settings, .. settings]);

    public static Task StartReadyAsync(this NodeUnderTest node)
    {
        node.Start();
        return node.WaitUntilReadyAsync();
    }

    public static async Task WriteAsync(this NodeUnderTest node, IEnumerable<string> keys)
    {
        foreach (var key in keys)
        {
            Assert.True(await node.TryWriteAsync(key), $"{node.Name} has refused {key}");
        }
    }

    /// <summary>Returns whether the node has acknowledged the write.</summary>
    public static async Task<bool> TryWriteAsync(this NodeUnderTest node, string key)
    {
        try
        {
            return (await node.Client.SetAsync(key, ValueOf(key))).IsSuccess;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Runs a node with the disk's fault. The node must end with a clear error, or go on to serve.</summary>
    /// <param name="work">Runs once the node is ready. The node may end at any time.</param>
    public static async Task<ProgramResult> RunOnAsync(this NodeUnderTest node, FailingDisk disk, Func<Task> work)
    {
        node.Environment = disk.Environment;
        node.Start();
        node.Environment = null;
        await node.WaitUnlessEndedAsync(node.Client.IsReadyAsync, "is ready");
        if (node.IsRunning)
        {
            await work();
        }

        // A clean stop has calls of its own that can fail. But after the fault, it would write the lost data once more.
        await node.WaitUnlessEndedAsync(() => node.TryWriteAsync("probe"), "takes writes");
        if (disk.HasFailed)
        {
            await node.KillAsync();
        }
        else
        {
            await node.StopAsync();
        }

        var result = await node.Process.WaitForEndAsync();
        disk.Finish(result);
        return result;
    }

    public static async Task WaitUnlessEndedAsync(this NodeUnderTest node, Func<Task<bool>> condition, string what)
    {
        var timeout = await Record.ExceptionAsync(
            () => Eventually.BecomesTrueAsync(async () => !node.IsRunning || await condition(), $"{node.Name} ends or {what}"));
        Assert.True(timeout is null, $"{timeout?.Message}\n{node.Log}");
    }

    /// <summary>Starts the node on a healthy disk, and reads the keys.</summary>
    public static async Task AssertStartsWithAsync(this NodeUnderTest node, IEnumerable<string> keys)
    {
        await node.StartReadyAsync();
        await node.AssertHasAsync(keys);
    }

    public static async Task AssertHasAsync(this NodeUnderTest node, IEnumerable<string> keys)
    {
        foreach (var key in keys)
        {
            Assert.Equal(ValueOf(key), await node.ReadWhenServedAsync(key));
        }
    }

    public static async Task AssertSucceedsAsync(params string[] command)
    {
        var result = await KevaProcess.RunAsync(command);
        Assert.True(result.ExitCode == 0, $"{string.Join(' ', command)}: {result.Output} {result.Errors}");
    }

    // A few of these values fill several pages of a checkpoint.
    private static string ValueOf(string key) => key.PadRight(20_000, key[^1]);
}
