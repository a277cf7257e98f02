using System.Globalization;
using System.Net;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Locks;

/// <summary><c>keva lock</c> runs a program while it holds a lock.</summary>
public sealed class LockCommandTests(ITestOutputHelper output)
{
    [FactOnLinux]
    public async Task A_lock_stays_exclusive_when_the_node_of_its_holder_is_killed()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        using var directory = new TemporaryDirectory();
        var go = directory.Sub("go");
        await using var first = KevaProcess.Start(
            [
                "lock",
                "report",
                "--address",
                cluster.Nodes[0].Url,
                "--",
                "sh",
                "-c",
                $"echo $KEVA_FENCE; while [ ! -e '{go}' ]; do sleep 0.1; done; exit 7",
            ]);
        await Eventually.BecomesTrueAsync(() => first.Output.EndsWith('\n'), "the first has the lock");

        var refused = await KevaProcess.RunAsync("lock", "report", "--wait", "0s", "--address", cluster.Nodes[1].Url, "--", "true");
        Assert.Equal((5, "keva: another client holds the lock 'report'"), (refused.ExitCode, Assert.Single(refused.ErrorLines)));

        await cluster.Nodes[0].KillAsync();
        await using var second = KevaProcess.Start(
            ["lock", "report", "--address", cluster.Nodes[1].Url, "--", "sh", "-c", "echo $KEVA_FENCE"]);

        // Wait longer than a session lasts without renewal.
        var client = cluster.Nodes[1].Client;
        await Eventually.BecomesTrueAsync(
            async () => (await client.SendAsync(HttpMethod.Put, "/v1/storage/key/time?ttl=16s")).IsSuccess, "there is a leader");
        await Eventually.BecomesTrueAsync(
            async () => (await client.GetAsync("time")).Status == HttpStatusCode.NoContent, "the time is over");
        Assert.Equal("", second.Output);
        await File.WriteAllTextAsync(go, "");
        Assert.Equal(7, (await first.WaitForEndAsync()).ExitCode);
        var end = await second.WaitForEndAsync();
        Assert.Equal(0, end.ExitCode);
        Assert.True(FenceOf(first.Output) < FenceOf(end.Output));
    }

    [FactOnLinux]
    public async Task A_later_lock_request_does_not_overtake_a_waiting_command()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output);
        var client = cluster.Nodes[0].Client;
        async Task<string> OpenAsync() =>
            (await client.SendAsync(HttpMethod.Post, "/v1/sessions", """{"ttl":"1h"}"""u8.ToArray())).Json.GetProperty("id").GetString()!;
        Task<Answer> AskAsync(string session) =>
            client.SendAsync(HttpMethod.Post, "/v1/locks/report", Encoding.UTF8.GetBytes($$"""{"session":"{{session}}","wait":"1m"}"""));
        async Task PassAsync(string time)
        {
            Assert.True((await client.SendAsync(HttpMethod.Put, $"/v1/storage/key/time?ttl={time}")).IsSuccess);
            await Eventually.BecomesTrueAsync(
                async () => (await client.GetAsync("time")).Status == HttpStatusCode.NoContent, "the time is over");
        }

        var holder = await OpenAsync();
        Assert.True((await AskAsync(holder)).IsSuccess);
        await using var waiting = KevaProcess.Start(
            ["lock", "report", "--address", cluster.Nodes[1].Url, "--", "sh", "-c", "echo $KEVA_FENCE"]);
        await WaitForSessionsAsync(cluster.Nodes[0], 2);
        await PassAsync("5s");
        var later = AskAsync(await OpenAsync());

        // Wait longer than the timeout of any request that the program sends.
        await PassAsync("5s");
        Assert.Equal("", waiting.Output);
        await client.SendAsync(HttpMethod.Delete, "/v1/sessions/" + holder);

        Assert.Equal(0, (await waiting.WaitForEndAsync()).ExitCode);
        Assert.True(FenceOf(waiting.Output) < (await later).Json.GetProperty("fence").GetInt64());
    }

    /// <summary>The command is a shell that exits at once on a signal. Its child process takes a second to exit.</summary>
    [FactOnLinux]
    public async Task After_any_signal_the_lock_passes_on_only_when_all_processes_of_the_holder_have_exited()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        using var directory = new TemporaryDirectory();
        (UnixSignal Signal, int ExitCode)[] cases =
        [
            (UnixSignal.HangUp, 129), (UnixSignal.Quit, 131), (UnixSignal.Terminate, 143),
            (UnixSignal.User1, 138), (UnixSignal.User2, 140), (UnixSignal.Kill, 137),
        ];
        foreach (var (signal, exitCode) in cases)
        {
            var mark = directory.Sub(signal.ToString());
            string[] locking = ["lock", signal.ToString(), "--address", cluster.Nodes[0].Url, "--", "sh", "-c"];
            var program = $"trap \"sleep 1; rm {mark}; exit\" TERM; touch {mark}; while :; do sleep 0.1; done";
            await using var first = KevaProcess.Start([.. locking, $"sh -c '{program}'; touch {mark}"]);
            await Eventually.BecomesTrueAsync(() => File.Exists(mark), "the first command runs");
            await using var second = KevaProcess.Start([.. locking, $"ls {mark}"]);

            first.Send(signal);

            Assert.Equal(exitCode, (await first.WaitForEndAsync()).ExitCode);
            Assert.Equal("", (await second.WaitForEndAsync()).Output);
        }
    }

    [FactOnLinux]
    public async Task A_command_ends_even_if_keva_is_killed_at_the_moment_of_its_start()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        using var directory = new TemporaryDirectory();

        // The command must win a race against keva's next line, so several commands try.
        await Task.WhenAll(Enumerable.Range(1, 8).Select(async number =>
        {
            var name = FormattableString.Invariant($"early-{number}");
            var mark = directory.Sub(name);
            var program = $"trap 'touch {mark}; exit' TERM; kill -9 $PPID; while [ -d {directory.Path} ]; do sleep 0.1; done";
            await using var keva = KevaProcess.Start(["lock", name, "--address", cluster.Nodes[0].Url, "--", "sh", "-c", program]);
            await Eventually.BecomesTrueAsync(() => File.Exists(mark), "the guard ends the command");
        }));
    }

    [FactOnLinux]
    public async Task A_signal_ends_the_wait_for_a_lock()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        string[] locking = ["lock", "report", "--address", cluster.Nodes[0].Url, "--", "sh", "-c"];
        await using var first = KevaProcess.Start([.. locking, "echo begun; read line"]);
        await Eventually.BecomesTrueAsync(() => first.Output.Length > 0, "the first has the lock");
        await using var second = KevaProcess.Start([.. locking, "echo never"]);
        await WaitForSessionsAsync(cluster.Nodes[0], 2);

        second.Send(UnixSignal.HangUp);

        var end = await second.WaitForEndAsync();
        Assert.Equal((1, ""), (end.ExitCode, end.Output));
        await first.PressEnterAsync();
        Assert.Equal(0, (await first.WaitForEndAsync()).ExitCode);
    }

    [FactOnLinux]
    [Trait(Tier.Name, Tier.Release)]
    public async Task A_waiting_command_outlasts_an_outage_that_is_longer_than_its_timeout()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        string[] locking = ["lock", "report", "--address", node.Url, "--", "sh", "-c"];
        await using var first = KevaProcess.Start([.. locking, "echo begun; read line"]);
        await Eventually.BecomesTrueAsync(() => first.Output.Length > 0, "the first has the lock");
        await using var second = KevaProcess.Start([.. locking, "echo later"]);
        await WaitForSessionsAsync(node, 2);

        await node.KillAsync();
        await Eventually.BecomesTrueAsync(() => second.Errors.Contains("still waiting", StringComparison.Ordinal), "a request has failed");
        node.Start();

        var end = await second.WaitForEndAsync();
        Assert.Equal((0, "later\n"), (end.ExitCode, end.Output));
    }

    [FactIfProgram("script")]
    [Trait(Builds.Name, Builds.Both)]
    public async Task Ctrl_C_at_a_terminal_reaches_the_command_once()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        const string command = "trap 'echo interrupted' INT; trap 'echo asked to end' TERM; echo begun; sleep 1; sleep 1; echo done";
        await using var terminal = KevaProcess.Start(
            ["-qec", $"'{KevaProcess.ProgramPath}' lock report --address {cluster.Nodes[0].Url} -- sh -c \"{command}\"", "/dev/null"],
            program: "script");
        await Eventually.BecomesTrueAsync(() => terminal.Output.Contains("begun", StringComparison.Ordinal), "the command runs");

        await terminal.WriteLineAsync("\u0003");

        var shown = (await terminal.WaitForEndAsync()).Output.Replace("^C", "", StringComparison.Ordinal);
        Assert.Equal(["begun", "interrupted", "done"], shown.Split(["\r", "\n"], StringSplitOptions.RemoveEmptyEntries));
    }

    [FactOnLinux]
    [Trait(Builds.Name, Builds.Both)]
    public async Task The_signals_of_job_control_do_not_suspend_a_holder()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        await using var holder = KevaProcess.Start(
            ["lock", "report", "--address", cluster.Nodes[0].Url, "--", "sh", "-c", "echo begun; read line"]);
        await Eventually.BecomesTrueAsync(() => holder.Output.Length > 0, "the command runs");

        holder.Send(UnixSignal.TerminalInput);
        holder.Send(UnixSignal.TerminalOutput);
        holder.Send(UnixSignal.Suspend);

        await Eventually.BecomesTrueAsync(() => holder.Errors.EndsWith('\n'), "keva refuses");
        await holder.PressEnterAsync();
        var end = await holder.WaitForEndAsync();
        Assert.Equal((0, "keva: a command that holds a lock cannot be suspended"), (end.ExitCode, Assert.Single(end.ErrorLines)));
    }

    [FactIfProgram("script")]
    [Trait(Builds.Name, Builds.Both)]
    public async Task Ctrl_Z_suspends_neither_the_command_nor_its_pipeline()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        const string command = "echo begun; read line; echo resumed; read line";
        var job = $"'{KevaProcess.ProgramPath}' lock report --address {cluster.Nodes[0].Url} -- sh -c '{command}' | cat";
        await using var terminal = KevaProcess.Start(["-qec", $"set -m; {job}; exit $?", "/dev/null"], program: "script");
        await Eventually.BecomesTrueAsync(() => terminal.Output.Contains("begun", StringComparison.Ordinal), "the command runs");

        await terminal.WriteLineAsync("\u001a");

        await Eventually.BecomesTrueAsync(() => terminal.Output.Contains("resumed", StringComparison.Ordinal), "the command goes on");
        await terminal.PressEnterAsync();
        Assert.Equal(0, (await terminal.WaitForEndAsync()).ExitCode);
    }

    /// <summary>Each holder and each program that waits has a session.</summary>
    private static Task WaitForSessionsAsync(NodeUnderTest node, int count) => Eventually.BecomesTrueAsync(
        async () => (await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text
            .Contains($"keva_store_sessions {count}\n", StringComparison.Ordinal),
        $"there are {count} sessions");

    private static long FenceOf(string text) => long.Parse(text.Trim(), CultureInfo.InvariantCulture);
}
