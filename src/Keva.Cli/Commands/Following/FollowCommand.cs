using System.CommandLine;
using System.CommandLine.Parsing;
using Keva.Cli.Connection;
using Keva.Cli.Hosting;
using Keva.Cli.Printing;
using Keva.Node.Backups.Copies;
using Keva.Node.Base;
using Keva.Node.Configuration.Hocon;

namespace Keva.Cli.Commands.Following;

/// <param name="Name">Under which the cluster knows this follower.</param>
/// <param name="MaxAge">Null for the default, which depends on the nodes' settings.</param>
/// <param name="UploadCommand">Null if there is none.</param>
internal sealed record FollowSettings(string Directory, string Name, CopyLimits Limits, TimeSpan? MaxAge, string? UploadCommand)
{
    /// <summary>Whether the name is the host's, because the user has given none.</summary>
    public bool HasHostName { get; init; }
}

/// <summary><c>keva backup follow</c>: keeps a copy of a cluster's backups and changes on this machine.</summary>
internal static class FollowCommand
{
    private const string Description = """
        Keeps a copy of the cluster's backups and changes in a directory of this machine. Run it on another machine than the nodes, with
        a token that has the right 'backup'. Unless backup.changes is off on the nodes, the copy is at most 4 s old.
        'keva restore' reads the directory at any time. The command deletes old copies by its own limits, and never because a node lacks
        them. It reports to the cluster, which warns if the copy gets too old. 'keva backup retire' ends those warnings.

        Example:
          keva backup follow /backup/copy --once --name vault --max-age 2h
        """;

    public static Command Create()
    {
        var directory = new Argument<string>("directory") { Description = "where the copy is kept" };
        var once = new Option<bool>("--once") { Description = "copy what exists, and exit; reports only with --max-age" };
        var after = new Option<string?>("--after")
        {
            HelpName = "command",
            Description = "a shell command that uploads the copy; it runs in the directory whenever the copy has changed",
        };
        var name = new Option<string?>("--name")
        {
            HelpName = "name",
            Description = "this follower's name; the default is the name of the host that first used the directory",
        };
        var keep = new Option<int>("--keep")
        {
            HelpName = "count",
            Description = "how many backups of each node to keep",
            DefaultValueFactory = _ => 24,
        };
        var bytes = new Option<long?>("--changes-max-bytes")
        {
            HelpName = "size",
            Description = "the most that the changes of each node may take; the default is 10GiB",
            CustomParser = ReadSize,
        };
        var maxAge = new Option<TimeSpan?>("--max-age")
        {
            HelpName = "duration",
            Description = "the cluster warns if the copy is older; the default is 2m, or without backup.changes twice backup.interval",
            CustomParser = ReadAge,
        };
        var node = new NodeOptions(printsNothing: true);
        var follow = new Command("follow", Description) { directory, once, after, name, keep, bytes, maxAge };
        node.AddTo(follow);
        follow.SetAction((parsed, cancellation) =>
        {
            var settings = new FollowSettings(
                parsed.GetRequiredValue(directory),
                parsed.GetValue(name) ?? Environment.MachineName,
                new CopyLimits(parsed.GetValue(keep), parsed.GetValue(bytes) ?? 10L << 30),
                parsed.GetValue(maxAge),
                parsed.GetValue(after))
            {
                HasHostName = parsed.GetValue(name) is null,
            };
            if (Validate(settings) is { } problem)
            {
                Terminal.Error(problem);
                return Task.FromResult(ExitCode.Usage);
            }

            return node.RunAsync(parsed, (connection, _) => RunAsync(connection, settings, parsed.GetValue(once), cancellation));
        });
        return follow;
    }

    private static string? Validate(FollowSettings settings)
    {
        if (settings.Directory is "" or "-")
        {
            return "name a directory for the copy";
        }

        if (settings.Limits.Keep is < 1 or > 10_000)
        {
            return "--keep must be from 1 to 10000";
        }

        if (settings.UploadCommand is not null && string.IsNullOrWhiteSpace(settings.UploadCommand))
        {
            return "--after needs a command";
        }

        return NodeName.Validate(settings.Name) is { } problem ? $"{problem}. Choose one with --name" : null;
    }

    private static long? ReadSize(ArgumentResult given)
    {
        if (!ByteSizeFormat.TryParse(given.Tokens[0].Value, out var bytes, out var hasUnit) || !hasUnit || bytes < 1 << 20)
        {
            given.AddError("--changes-max-bytes must be at least 1MiB, with a unit, as in 10GiB.");
        }

        return bytes;
    }

    private static TimeSpan? ReadAge(ArgumentResult given)
    {
        if (!DurationFormat.TryParse(given.Tokens[0].Value, out var age, out var hasUnit)
            || !hasUnit || age.TotalSeconds < 10 || age.TotalDays > 365)
        {
            given.AddError("--max-age must be from 10s to 365d, with a unit, as in 5m.");
        }

        return age;
    }

    private static async Task<int> RunAsync(NodeConnection connection, FollowSettings settings, bool once, CancellationToken cancellation)
    {
        Terminal.MarksErrorsForJournal = Systemd.IsLoggingToJournal;
        using var stop = new StopSignals(cancellation);
        try
        {
            await connection.CheckAsync(stop.Token);
            using var directory = CopyDirectory.Open(settings.Directory);
            var name = settings.HasHostName ? directory.KeepFirstName(settings.Name) : settings.Name;
            using var run = new FollowerRun(connection, settings with { Name = name });
            await run.MeetAsync(stop.Token);
            if (once)
            {
                await run.CopyOnceAsync(stop.Token);
            }
            else
            {
                await run.FollowAsync(stop.Token);
            }

            return ExitCode.Ok;
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            Terminal.Line("stopped; the next run continues the copy");
            return once ? ExitCode.Failure : ExitCode.Ok;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Terminal.Error(Terminal.OneLine(exception.Message));
            return ExitCode.Failure;
        }
    }
}
