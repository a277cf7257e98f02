using System.Globalization;
using System.Text.Json;
using Keva.Cluster.Tests.CommandLine;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Queues;

public sealed class QueueCommandTests(QueueNode shared) : IClassFixture<QueueNode>
{
    private readonly NodeUnderTest node = shared.Node;
    private readonly string name = Guid.NewGuid().ToString("N");

    [FactOnLinux]
    public async Task A_failed_job_is_shown_with_its_error_and_runs_again_after_retry()
    {
        var id = (await node.DoAsync("queue", "add", name, "resize 17.png", "--delay", "1ms")).Trim();

        var failed = await KevaProcess.RunAsync(Work("echo first >&2; echo no paper >&2; exit 3"));

        Assert.Equal((0, "first"), (failed.ExitCode, failed.ErrorLines[0]));
        Assert.Contains($"{id}  The command exited with 3. no paper", await node.DoAsync("queue", "show", name), StringComparison.Ordinal);
        var queues = JsonElement.Parse(await node.DoAsync("queue", "show", "--format", "json")).GetProperty("queues").EnumerateArray();
        Assert.Equal(1, queues.Single(queue => queue.GetProperty("name").ValueEquals(name)).GetProperty("dead").GetInt32());
        Assert.Equal(4, (await node.OperateAsync("queue", "retry", name, "other")).ExitCode);
        await node.DoAsync("queue", "retry", name);
        Assert.Equal($"{id} 1\nresize 17.png", (await KevaProcess.RunAsync(Work("echo $KEVA_JOB_ID $KEVA_JOB_ATTEMPT; cat"))).Output);
        await shared.Client.WaitForKeysAsync($"queue/{name}/", 0);
    }

    [Fact]
    public async Task A_dead_letter_that_cannot_be_retried_holds_back_no_other()
    {
        await AddDeadLettersAsync(150);
        await shared.Client.SetAsync($"queue/{name}/jobs/17", "waiting");

        var result = await node.OperateAsync("queue", "retry", name);

        Assert.Equal((5, "retried 149"), (result.ExitCode, result.Output.Trim()));
        Assert.Contains("'17'", Assert.Single(result.ErrorLines), StringComparison.Ordinal);
        Assert.Equal(149, await shared.Client.ListAsync($"queue/{name}/jobs/").CountAsync(job => job.Text == "dead"));
    }

    [Fact]
    public async Task Deleting_dead_letters_removes_their_errors_and_keeps_the_waiting_jobs()
    {
        await AddDeadLettersAsync(150);
        await shared.Client.SetAsync($"queue/{name}/jobs/17", "waiting");

        await node.DoAsync("queue", "delete", name, "3");
        Assert.Equal(4, (await node.OperateAsync("queue", "delete", name, "3")).ExitCode);
        Assert.Equal("deleted 149", (await node.DoAsync("queue", "delete", name, "--all-dead")).Trim());

        Assert.Equal("waiting", (await shared.Client.ListAsync($"queue/{name}/").SingleAsync()).Text);
    }

    [FactOnLinux]
    public async Task A_job_that_kills_its_worker_becomes_a_dead_letter()
    {
        await shared.Client.SetAsync($"queue/{name}/jobs/poison", "");
        Assert.Equal(137, (await KevaProcess.RunAsync(Work("kill -9 $PPID", claimTime: "3s"))).ExitCode);

        var next = await KevaProcess.RunAsync(Work("echo begun"));

        Assert.Equal((0, ""), (next.ExitCode, next.Output));
        Assert.NotNull(await shared.Client.GetAsync($"queue/{name}/dead/poison"));
    }

    [FactOnLinux]
    public async Task A_command_that_exceeds_its_time_limit_fails_even_if_it_then_exits_with_0()
    {
        await shared.Client.SetAsync($"queue/{name}/jobs/hung", "");
        var words = Work("trap 'exit 0' TERM; sleep 600 & wait");

        var result = await KevaProcess.RunAsync([.. words[..3], "--job-timeout", "500ms", .. words[3..]]);

        Assert.Equal(0, result.ExitCode);
        var error = await shared.Client.GetAsync($"queue/{name}/errors/hung");
        Assert.StartsWith(nameof(TimeoutException), error?.Text, StringComparison.Ordinal);
    }

    [FactOnLinux]
    public async Task Neither_a_mistyped_command_nor_a_stopped_worker_uses_an_attempt()
    {
        await shared.Client.SetAsync($"queue/{name}/jobs/large", new byte[200_000]);
        Assert.Equal(1, (await KevaProcess.RunAsync("queue", "work", name, "--address", node.Url, "--", "/no/such/command")).ExitCode);
        await using var worker = KevaProcess.Start(Work("trap 'exit 0' TERM; sleep 600 & echo $!; wait"));
        await Eventually.BecomesTrueAsync(() => worker.Output.EndsWith('\n'), "the job begins");

        worker.Send(UnixSignal.Terminate);

        Assert.Equal(1, (await worker.WaitForEndAsync()).ExitCode);
        Assert.False(UnixSignals.Runs(int.Parse(worker.Output, CultureInfo.InvariantCulture)));
        Assert.Equal("200000\n", (await KevaProcess.RunAsync(Work("wc -c"))).Output);
    }

    [FactOnLinux]
    public async Task A_worker_runs_the_job_that_the_manual_adds_with_curl()
    {
        var add = (await PageCodeBlock.ReadAllAsync("reference/HTTP.md")).Single(block => block.Section == "A job queue").Commands[0].Line
            .Replace("http://127.0.0.1:3800", node.Url, StringComparison.Ordinal)
            .Replace("/mail/", $"/{name}/", StringComparison.Ordinal);

        await BashCommand.RunAsync(add, node.DataDirectory, new Dictionary<string, string> { ["no_proxy"] = "*" });

        Assert.Equal("""{"to":"ann"}""", (await KevaProcess.RunAsync(Work("cat"))).Output);
    }

    [Theory]
    [InlineData("add a/b job")]
    [InlineData("add mail job --delay 10")]
    [InlineData("delete mail")]
    [InlineData("delete mail 17 --all-dead")]
    [InlineData("work mail cat --max-attempts 0")]
    [InlineData("work mail cat --claim-time 1s")]
    [InlineData("work mail cat --job-timeout 0s")]
    public async Task An_invalid_name_or_option_is_a_usage_error(string words)
    {
        var result = await node.OperateAsync(["queue", .. words.Split(' ')]);

        Assert.Equal(2, result.ExitCode);
        Assert.Single(result.ErrorLines);
    }

    private Task AddDeadLettersAsync(int count) => Task.WhenAll(
        from id in Enumerable.Range(0, count)
        from folder in new[] { "dead", "errors" }
        select shared.Client.SetAsync($"queue/{name}/{folder}/{id}", folder));

    private string[] Work(string script, string claimTime = "1h") =>
    [
        "queue", "work", name, "--address", node.Url, "--until-empty", "--max-attempts", "1", "--claim-time", claimTime,
        "--", "sh", "-c", script,
    ];
}
