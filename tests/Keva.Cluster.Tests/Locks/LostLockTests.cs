using System.Diagnostics;
using System.Globalization;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Locks;

/// <summary><c>keva lock</c> while nobody renews its lock.</summary>
/// <remarks>A command that ends too late runs beside the next holder. So every tier checks that limit, on a quiet machine.</remarks>
[Collection(nameof(WholeMachine))]
[Trait(Tier.Name, Tier.Timed)]
public sealed class LostLockTests(ITestOutputHelper output)
{
    /// <summary>Counted from when the last renewal was sent. After this time, other clients can take the lock.</summary>
    private const int SecondsToLive = 15;

    [FactOnLinux]
    public async Task If_all_nodes_hang_the_command_is_killed_before_its_lock_expires()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);

        // Both the shell and its child keep running after SIGTERM.
        const string stubborn =
            "trap 'echo asked' TERM; sh -c 'trap \"\" TERM; echo $$; while :; do sleep 1; done'; while :; do sleep 1; done";
        await using var holder = KevaProcess.Start(["lock", "report", "--address", cluster.Nodes[0].Url, "--", "sh", "-c", stubborn]);
        await Eventually.BecomesTrueAsync(() => holder.Output.EndsWith('\n'), "the command runs");
        var program = int.Parse(holder.Output, CultureInfo.InvariantCulture);

        var silent = Stopwatch.GetTimestamp();
        foreach (var node in cluster.Nodes)
        {
            node.Pause();
        }

        await Eventually.BecomesTrueAsync(() => !UnixSignals.Runs(program), "the command has ended");
        var took = Stopwatch.GetElapsedTime(silent);
        foreach (var node in cluster.Nodes)
        {
            node.Resume();
        }

        var end = await holder.WaitForEndAsync();
        Assert.InRange(took, TimeSpan.Zero, TimeSpan.FromSeconds(SecondsToLive));
        Assert.Equal(137, end.ExitCode);
        Assert.StartsWith("keva: no node has confirmed the lock for ", Assert.Single(end.ErrorLines));
        output.WriteLine($"The command ended {took.TotalSeconds:f1} s after the nodes fell silent.");
    }

    [FactOnLinux]
    public async Task The_command_ends_before_its_lock_expires_even_if_keva_is_killed_during_an_outage()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);

        // SIGTERM ends the outer shell. Its child keeps running, and reports when two more seconds have passed.
        const string stubborn = "sh -c 'trap \"echo asked; sleep 2; echo late\" TERM; echo $$; while :; do sleep 1; done'; :";
        await using var holder = KevaProcess.Start(["lock", "report", "--address", cluster.Nodes[0].Url, "--", "sh", "-c", stubborn]);
        await Eventually.BecomesTrueAsync(() => holder.Output.EndsWith('\n'), "the command runs");
        var program = int.Parse(holder.Output, CultureInfo.InvariantCulture);
        cluster.Nodes[0].Pause();
        await Eventually.BecomesTrueAsync(() => holder.Output.Contains("asked", StringComparison.Ordinal), "the command is asked to end");
        var asked = Stopwatch.GetTimestamp();
        await Eventually.BecomesTrueAsync(() => holder.Output.Contains("late", StringComparison.Ordinal), "11 s have passed");

        await holder.KillAsync();

        await Eventually.BecomesTrueAsync(() => !UnixSignals.Runs(program), "the command has ended");
        var took = Stopwatch.GetElapsedTime(asked);
        cluster.Nodes[0].Resume();
        output.WriteLine($"The command ended {took.TotalSeconds:f1} s after it was asked to.");
        Assert.InRange(took, TimeSpan.Zero, TimeSpan.FromSeconds(SecondsToLive - 9));
    }

    [FactOnLinux]
    public async Task A_paused_holder_that_lost_its_lock_kills_its_command_on_resuming()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        string[] locking = ["lock", "report", "--address", cluster.Nodes[0].Url, "--", "sh", "-c"];
        await using var first = KevaProcess.Start([.. locking, "echo $$; while :; do sleep 1; done"]);
        await Eventually.BecomesTrueAsync(() => first.Output.EndsWith('\n'), "the first has the lock");
        var program = int.Parse(first.Output, CultureInfo.InvariantCulture);
        first.Send(UnixSignal.Stop);
        await using var second = KevaProcess.Start([.. locking, "echo begun; read line"]);
        await Eventually.BecomesTrueAsync(() => second.Output.Length > 0, "the second has the lock");

        first.Send(UnixSignal.Continue);

        await Eventually.BecomesTrueAsync(() => !UnixSignals.Runs(program), "the first command has ended", TimeLimit.OfSeconds(2));
        Assert.Equal("keva: the lock is lost; the command is killed", Assert.Single((await first.WaitForEndAsync()).ErrorLines));
        await second.PressEnterAsync();
        Assert.Equal(0, (await second.WaitForEndAsync()).ExitCode);
    }
}
