using System.CommandLine;
using Keva.Cli.Printing;
using Keva.Node.Configuration.Hocon;

namespace Keva.Cli.Commands.Restarts;

/// <summary><c>keva restart</c>: restarts or upgrades the node that systemd runs on this machine.</summary>
internal static class RestartCommand
{
    private const string Description = """
        Restarts or upgrades the node that systemd runs on this machine. Run it as root, on one host after another. The command waits while
        another node restarts, and refuses if the cluster needs this node now. After the restart, it waits until the next node may stop. If
        the cluster asks for a token, the command reads one with the right 'operate' from the standard input, and does not store it.

        With a release's archive, the command first checks the archive, and then replaces the program and keva.service before the restart.
        Use the program of the newer release, also to go back. The command refuses to replace a unit that was edited.

        Example:
          keva restart < admin.token
          keva restart keva-2.0.0-linux-x64.tar.gz < admin.token
        """;

    public static Command Create()
    {
        var archive = new Argument<string?>("archive") { Description = "the release to install", Arity = ArgumentArity.ZeroOrOne };
        var force = new Option<bool>("--force")
        {
            Description = "neither ask the cluster nor wait for it: for a broken node, or a cluster of one or two nodes",
        };
        var wait = new Option<string>("--wait")
        {
            HelpName = "time",
            Description = "how long this node, or another node that restarts first, may take to serve again",
            DefaultValueFactory = _ => "10m",
        };
        var command = new Command("restart", Description) { archive, force, wait };
        command.SetAction(async (parsed, cancellation) =>
        {
            var patience = TimeOf(parsed.GetRequiredValue(wait));
            var file = parsed.GetValue(archive) is { } path ? Path.GetFullPath(path) : null;
            try
            {
                await new RestartRun(parsed.GetValue(force), patience).RunAsync(file, cancellation);
                return ExitCode.Ok;
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                Terminal.Error(exception.Message);
                return ExitCode.Failure;
            }
        });
        return command;
    }

    private static TimeSpan TimeOf(string text) =>
        DurationFormat.TryParse(text, out var time, out var hasUnit) && hasUnit && time > TimeSpan.Zero && time <= TimeSpan.FromDays(1)
            ? time
            : throw new InputException($"--wait is a time of up to a day, such as 10m, not '{text}'");
}
