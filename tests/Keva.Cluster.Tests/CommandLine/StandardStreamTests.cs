using Keva.Cli;
using Keva.Cli.Commands;
using Keva.Cli.Printing;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>Standard streams that are full, closed or no files at all.</summary>
public sealed class StandardStreamTests(ITestOutputHelper output)
{
    private const string Full = "keva: the standard output cannot be written: No space left on device";

    [FactOnLinux]
    public async Task A_failing_standard_stream_gives_a_one_line_error()
    {
        await using var node = new StubHttpServer("""{"revision":1,"members":[]}""", headers: "Keva-Node: host1\r\n");
        foreach (var (command, exitCode, error) in new[]
        {
            ("keva kv get a > /dev/full", 1, Full),
            ("keva kv get a --format json > /dev/full", 1, Full),
            ("keva cluster show > /dev/full", 1, Full),
            ("keva --help > /dev/full", 1, Full),
            ("keva kv get a >&-", 1, "keva: the standard output cannot be written: it is closed"),
            ("keva kv set a - <&-", 2, "keva: the standard input is closed"),
            ("keva shell <&-", 2, "keva: the standard input is closed"),
            ("keva kv set a - < .", 1, "keva: the standard input cannot be read: Is a directory"),
            ("keva shell < .", 1, "keva: the standard input cannot be read: Is a directory"),
            ("keva kv get 2> /dev/full", 2, null),
            ("keva kv get 2>&-", 2, null),
        })
        {
            var result = await RunAsync(node, command);

            Assert.Equal((command, exitCode, ""), (command, result.ExitCode, result.Output));
            Assert.Equal(error, result.ErrorLines.SingleOrDefault());
        }
    }

    [FactOnLinux]
    public async Task Output_tolerates_a_closed_pipe_and_does_not_overwrite_a_shared_file()
    {
        await using var node = new StubHttpServer(new string('a', 500_000), headers: "Keva-Node: host1\r\n");

        var first = await RunAsync(node, "set -o pipefail; keva kv get a | head -c 3");
        Assert.Equal((0, "aaa", ""), (first.ExitCode, first.Output, first.Errors));
        var shared = await RunAsync(node, "(echo before; keva --version; echo after) > file; cat file");
        Assert.Equal($"before\n{await KevaProcess.VersionAsync()}\nafter\n", shared.Output);
    }

    [FactOnLinux]
    public async Task A_closed_pipe_ends_only_commands_that_show_something_and_no_exit_code_hides_undone_work()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var node = cluster.Nodes[0];
        using var directory = new TemporaryDirectory();
        directory.WriteFile("script", "kv set a 1\nkv list\nkv set b 2\n");
        directory.WriteFile("failing", "kv get a\nkv get missing\n");
        (string Command, int ExitCode)[] expected =
        [
            ("shell < script", 0), ("shell < failing", 4), ("export", 1), ("backup -", 1), ("kv list", 0),
            ("kv watch --since $since", 0), ("cluster tail --since all", 0), ("cluster status --watch", 0),
        ];
        var since = (await node.Client.SetAsync("first", "1")).Revision;

        // The pipe on descriptor 3 has lost its reader before any command begins.
        var result = await BashCommand.RunAsync(
            FormattableString.Invariant($"since={since}; exec 3> >(true); wait $!\n")
                + string.Concat(expected.Select(one => $"code=0; keva {one.Command} >&3 || code=$?; echo '{one.Command}:' $code\n")),
            directory.Path,
            new Dictionary<string, string>(StringComparer.Ordinal) { ["KEVA_ADDRESS"] = node.Url });

        Assert.Equal(string.Concat(expected.Select(one => $"{one.Command}: {one.ExitCode}\n")), result.Output);
        Assert.Equal("2", (await node.Client.GetAsync("b")).Text);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Quick)]
    [InlineData("kv history k", nameof(ClosedPipe.EndsCommand))]
    [InlineData("monitor", nameof(ClosedPipe.EndsCommand))]
    [InlineData("token create a --allow admin", nameof(ClosedPipe.FailsCommand))]
    [InlineData("cluster status", nameof(ClosedPipe.DropsOutput))]
    [InlineData("verify", nameof(ClosedPipe.DropsOutput))]
    [InlineData("config check", nameof(ClosedPipe.DropsOutput))]
    [InlineData("restart", nameof(ClosedPipe.DropsOutput))]
    [InlineData("queue work q -- true", nameof(ClosedPipe.DropsOutput))]
    [InlineData("spread k/ --yes", nameof(ClosedPipe.DropsOutput))]
    [InlineData("start", nameof(ClosedPipe.DropsOutput))]
    public void A_command_with_work_or_a_verdict_outlives_its_reader(string command, string expected) =>
        Assert.Equal(expected, ClosedPipeRules.Of(CommandRunner.Parse(KevaCommands.Create(), command.Split(' '))).ToString());

    [FactOnLinux]
    public async Task Output_is_UTF8_regardless_of_the_locale()
    {
        await using var node = new StubHttpServer("""{"revision":1}""", headers: "Keva-Node: host1\r\n");

        var result = await RunAsync(node, "export LC_ALL=de_DE.ISO-8859-1; keva kv set ключ ü --format json > file; cat file");

        Assert.Contains("\"ключ\"", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_shell_skips_a_byte_order_mark_and_stops_at_a_line_with_invalid_UTF8()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);

        var result = await KevaProcess.RunAsync(
            ["shell", "--address", cluster.Nodes[0].Url],
            [0xEF, 0xBB, 0xBF, .. "kv set a 1\r\nkv get a\r\nkv get a\r\nkv set b "u8, 0xFF, .. "\nkv delete a\n"u8]);

        Assert.Equal(2, result.ExitCode);
        Assert.Equal("revision 1\n1\n1\n", result.Output);
        Assert.Equal("keva: line 4 is not UTF-8 text; this line and all lines after it were not run", Assert.Single(result.ErrorLines));
    }

    private static async Task<ProgramResult> RunAsync(StubHttpServer node, string command)
    {
        using var directory = new TemporaryDirectory();
        return await BashCommand.RunAsync(
            command, directory.Path, new Dictionary<string, string>(StringComparer.Ordinal) { ["KEVA_ADDRESS"] = node.Url });
    }
}
