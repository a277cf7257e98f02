using System.Globalization;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using Keva.Tests.Node.Telemetry;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary><c>keva dev</c>, as a new user runs it after cloning the repository.</summary>
public sealed class DevCommandTests(ITestOutputHelper output) : IAsyncDisposable
{
    private static readonly TimeSpan StartLimit = TimeLimit.OfSeconds(10);

    private readonly TemporaryDirectory directory = new();
    private readonly int basePort = FreePorts.NextRange(3);

    public async ValueTask DisposeAsync()
    {
        using (directory)
        {
            // The nodes outlive a killed 'keva dev' for a moment, and still write into the directory.
            await Eventually.BecomesTrueAsync(
                () => !OperatingSystem.IsLinux() || !Directory.EnumerateDirectories("/proc").Any(UsesDirectory), "the nodes have ended");
        }
    }

    [Fact]
    [Trait(Tier.Name, Tier.Timed)]
    public async Task Dev_runs_three_nodes_until_Ctrl_C_and_keeps_their_data()
    {
        int[] processes;
        await using (var dev = await StartAsync())
        {
            processes = NodeProcesses();
            using var first = new NodeClient(UrlOf(0));
            using var last = new NodeClient(UrlOf(2));
            Assert.True((await first.SetAsync("greeting", "hello")).IsSuccess);
            Assert.Equal("hello", (await last.GetAsync("greeting")).Text);

            dev.Send(UnixSignal.Interrupt);
            var end = await dev.WaitForEndAsync();
            Assert.Equal(0, end.ExitCode);
            Assert.Empty(end.Errors);
            Assert.All(processes, process => Assert.False(UnixSignals.Exists(process)));
        }

        await using var again = await StartAsync();
        using var client = new NodeClient(UrlOf(1));
        Assert.Equal("hello", (await client.GetAsync("greeting")).Text);
        again.Send(UnixSignal.Terminate);
        Assert.Equal(0, (await again.WaitForEndAsync()).ExitCode);
    }

    [Fact]
    [Trait(Builds.Name, Builds.Both)]
    public async Task The_store_limits_of_all_dev_nodes_fit_into_the_memory_of_the_machine()
    {
        await using var dev = await StartAsync();
        using var client = new NodeClient(UrlOf(0));

        var limit = PrometheusParser.Parse((await client.SendAsync(HttpMethod.Get, "/metrics")).Text)["keva_store_max_bytes"].Value();

        Assert.InRange(3 * limit, 1, 0.6 * GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
    }

    [Fact]
    [Trait(Builds.Name, Builds.Both)]
    public async Task The_nodes_exit_when_dev_is_killed()
    {
        await using var dev = await StartAsync();
        var processes = NodeProcesses();
        Assert.All(processes, process => Assert.True(UnixSignals.Exists(process)));
        await dev.KillAsync();
        await Eventually.BecomesTrueAsync(() => !processes.Any(UnixSignals.Exists), "the nodes have ended");
    }

    [Fact]
    public async Task Dev_outlives_nodes_that_die_or_leave_and_restarts_them_on_request()
    {
        await using (var dev = await StartAsync())
        {
            using var client = new NodeClient(UrlOf(0));
            Assert.Contains(NodeProcesses(), process => dev.Output.Contains($"Kill one:   kill -9 {process} ", StringComparison.Ordinal));
            UnixSignals.Send(NodeProcesses()[1], UnixSignal.Kill);
            await Eventually.BecomesTrueAsync(
                () => dev.Errors.Contains("keva: host2 ended by signal 9; Enter starts it again", StringComparison.Ordinal),
                "the end is told");

            // If host2 was the leader, a write that host1 still forwards to it has an unknown outcome.
            await Eventually.BecomesTrueAsync(
                async () => (await client.ClusterAsync()).Leader is not (null or "host2"), "a survivor leads");
            var written = await client.SetAsync("greeting", "hello");
            Assert.True(written.IsSuccess, written.ToString());
            await dev.PressEnterAsync();
            await Eventually.BecomesTrueAsync(
                () => dev.Output.Contains("host2 is ready.", StringComparison.Ordinal), "host2 is there again");

            Assert.Equal(0, (await KevaProcess.RunAsync("cluster", "leave", "--yes", "--address", UrlOf(2))).ExitCode);
            await Eventually.BecomesTrueAsync(
                () => dev.Errors.Contains("keva: host3 ended normally", StringComparison.Ordinal), "the farewell is told");
            dev.Send(UnixSignal.Interrupt);
            Assert.Equal(0, (await dev.WaitForEndAsync()).ExitCode);
        }

        // The node that left must be a member again, too.
        await using var again = await StartAsync();
        using var last = new NodeClient(UrlOf(2));
        Assert.Equal("hello", (await last.GetAsync("greeting")).Text);
        Assert.Equal(
            ["host1", "host2", "host3"], (await last.ClusterAsync()).Members.Select(member => member.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Dev_exits_when_its_last_node_dies()
    {
        await using var dev = await StartAsync("--nodes", "1");
        UnixSignals.Send(NodeProcesses(1)[0], UnixSignal.Kill);
        var end = await dev.WaitForEndAsync();
        Assert.Equal(1, end.ExitCode);
        Assert.StartsWith("keva: host1 ended by signal 9; no node is left", Assert.Single(end.ErrorLines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dev_keeps_its_node_count_when_restarted_right_after_a_kill()
    {
        await using (var dev = await StartAsync("--nodes", "1"))
        {
            await dev.KillAsync();
        }

        await using var again = await StartAsync();
        Assert.Contains("A cluster of 1 is up", again.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dev_with_verify_injects_failures_and_prints_a_verdict()
    {
        var port = basePort.ToString(CultureInfo.InvariantCulture);
        await using var dev = KevaProcess.Start(["dev", "--directory", directory.Sub("dev"), "--base-port", port, "--verify"]);
        await Eventually.BecomesTrueAsync(
            () => dev.Output.Contains("does not serve", StringComparison.Ordinal)
                && dev.Output.Contains("enough requests are answered", StringComparison.Ordinal),
            "a node has failed, and the run has enough answers",
            4 * Eventually.Deadline);
        dev.Send(UnixSignal.Interrupt);
        var end = await dev.WaitForEndAsync(2 * Eventually.Deadline);
        output.WriteLine(end.Output);
        Assert.Equal((0, ""), (end.ExitCode, end.Errors));
        Assert.Contains("everything held", end.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dev_with_verify_gives_no_verdict_if_stopped_during_startup()
    {
        var port = basePort.ToString(CultureInfo.InvariantCulture);
        await using var dev = KevaProcess.Start(["dev", "--directory", directory.Sub("dev"), "--base-port", port, "--verify"]);
        await Eventually.BecomesTrueAsync(() => dev.Output.Contains("Starting a cluster", StringComparison.Ordinal), "the nodes start");
        dev.Send(UnixSignal.Interrupt);
        var end = await dev.WaitForEndAsync();
        Assert.Equal(7, end.ExitCode);
        Assert.Contains("stopped before", Assert.Single(end.ErrorLines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dev_reports_a_port_or_directory_that_is_in_use()
    {
        await using var first = await StartAsync();
        var second = await KevaProcess.RunAsync(
            "dev", "--directory", directory.Sub("other"), "--base-port", basePort.ToString(CultureInfo.InvariantCulture));
        output.WriteLine(second.Errors);
        Assert.Equal(1, second.ExitCode);
        Assert.Contains("in use", Assert.Single(second.ErrorLines), StringComparison.Ordinal);
        Assert.Contains("--base-port", second.Errors, StringComparison.Ordinal);
        Assert.Empty(second.Output);

        var same = await KevaProcess.RunAsync(
            "dev", "--directory", directory.Sub("dev"), "--base-port", FreePorts.NextRange(3).ToString(CultureInfo.InvariantCulture));
        Assert.Equal(1, same.ExitCode);
        Assert.Contains("is in use by another process", Assert.Single(same.ErrorLines), StringComparison.Ordinal);
        Assert.Empty(same.Output);
    }

    [FactIfProgram("script")]
    public async Task A_log_file_gets_no_colours_when_dev_runs_in_a_terminal()
    {
        var command = $"exec '{KevaProcess.ProgramPath}' dev --nodes 1 --directory '{directory.Sub("dev")}' --base-port {basePort}";
        await using var terminal = KevaProcess.Start(["-qec", command, "/dev/null"], program: "script");
        await Eventually.BecomesTrueAsync(() => terminal.Output.Contains("Ctrl-C stops", StringComparison.Ordinal), "the node is up");

        await terminal.WriteLineAsync("\u0003");
        await terminal.WaitForEndAsync();

        var log = await File.ReadAllTextAsync(Path.Combine(directory.Sub("dev"), "host1.log"));
        Assert.Contains(" info: ", log, StringComparison.Ordinal);
        Assert.DoesNotContain('\e', log);
    }

    private async Task<KevaProcess> StartAsync(params string[] options)
    {
        var dev = KevaProcess.Start(
            ["dev", "--directory", directory.Sub("dev"), "--base-port", basePort.ToString(CultureInfo.InvariantCulture), .. options]);
        try
        {
            await Eventually.BecomesTrueAsync(
                () => dev.Output.Contains("Ctrl-C stops all nodes", StringComparison.Ordinal),
                "the cluster is up",
                StartLimit);
            return dev;
        }
        catch
        {
            await dev.DisposeAsync();
            throw;
        }
    }

    private bool UsesDirectory(string process)
    {
        try
        {
            return File.ReadAllText($"{process}/cmdline").Contains(directory.Path, StringComparison.Ordinal);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The process has ended, or the folder belongs to no process.
            return false;
        }
    }

    private string UrlOf(int node) => string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{basePort + 100 + node}");

    private int[] NodeProcesses(int count = 3) =>
        Enumerable.Range(1, count)
            .Select(number =>
                int.Parse(File.ReadAllText(Path.Combine(directory.Sub("dev"), $"host{number}", "lock.pid")), CultureInfo.InvariantCulture))
            .ToArray();
}
