using System.Runtime.Versioning;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Queues;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary><c>keva lock</c> and <c>keva queue work</c> start a command as a shell does.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class UserCommandTests(QueueNode shared) : IClassFixture<QueueNode>, IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [FactOnLinux]
    public Task The_PATH_wins_over_a_file_in_the_current_directory()
    {
        WriteScript("echo", "#!/bin/sh\necho wrong");
        return AssertOutputAsync("right\n", "echo", "right");
    }

    [FactOnLinux]
    public Task A_script_without_a_first_line_for_its_interpreter_runs_in_the_shell()
    {
        WriteScript("plain", "echo \"$1\"");
        return AssertOutputAsync("two words\n", "./plain", "two words");
    }

    [FactOnLinux]
    public Task A_writer_ends_with_its_pipe() => AssertOutputAsync("x\n", "sh", "-c", "while :; do echo x; done 2>&- | head -1");

    [FactOnLinux]
    public async Task After_a_revocation_the_command_has_time_to_clean_up()
    {
        const string Script = "trap 'sleep 1; echo clean; exit 9' TERM; echo $KEVA_FENCE; sleep 100 & wait";
        var name = Guid.NewGuid().ToString("N");
        await using var holder = KevaProcess.Start(["lock", name, "--address", shared.Node.Url, "--", "sh", "-c", Script]);
        await Eventually.BecomesTrueAsync(() => holder.Output.EndsWith('\n'), "the command runs");

        await shared.Node.DoAsync("locks", "revoke", name, "--fence", holder.Output.Trim());

        var end = await holder.WaitForEndAsync();
        Assert.Equal((9, "keva: an operator has revoked the lock; the command is asked to end"), (end.ExitCode, end.ErrorLines[0]));
    }

    private void WriteScript(string name, string text) =>
        File.SetUnixFileMode(directory.WriteFile(name, text), UnixFileMode.UserRead | UnixFileMode.UserExecute);

    private async Task AssertOutputAsync(string expected, params string[] command)
    {
        var name = Guid.NewGuid().ToString("N");
        await shared.Client.SetAsync($"queue/{name}/jobs/only", "");
        foreach (var words in (string[][])[["lock", name], ["queue", "work", name, "--until-empty", "--max-attempts", "1"]])
        {
            var result = await KevaProcess.RunAsync([.. words, "--address", shared.Node.Url, "--", .. command], directory: directory.Path);
            Assert.Equal((0, expected, ""), (result.ExitCode, result.Output, result.Errors));
        }
    }
}
