using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Node.Configuration.Hocon;

namespace Keva.Cli.Commands.Verification;

/// <summary>
/// <c>keva verify</c>: checks whether a running cluster keeps its promises: no acknowledged write is lost, and all operations are
/// linearizable.
/// </summary>
internal static class VerifyCommand
{
    private const int MaxClients = 1000;
    private const int MaxRate = 10_000;

    private const string Description = """
        Checks whether your cluster keeps its consistency guarantees while nodes fail. The command runs clients that read and write test
        keys, and deletes these keys at the end. Meanwhile, kill, pause or disconnect nodes as you like. Ctrl-C ends the run. Then keva says
        whether acknowledged writes were lost, whether reads were linearizable, and how long writes were interrupted by each failure. It
        exits with 0 if all guarantees held, with 6 if a guarantee was violated, and with 7 if keva has checked too little to be certain.
        A verdict needs 100 answered reads and 100 acknowledged writes.

        The test keys begin with keva-verify/. To check a space, too, add --space or --all-spaces. The command then writes test keys such
        as cache/keva-verify/… into the space. Applications that list or watch the space see these keys.

        Example:
          keva verify
          keva verify --duration 10m --rate 1000 --all-spaces
        """;

    public static Command Create()
    {
        var duration = new Option<string?>("--duration")
        {
            HelpName = "time",
            Description = "how long the clients run, such as 10m (default: until Ctrl-C)",
        };
        var clients = NumberOption("--clients", "how many clients there are", VerifyLoad.Default.Clients, MaxClients);
        var rate = NumberOption(
            "--rate", "the maximum requests per second, for all clients together", VerifyLoad.Default.Rate, MaxRate);
        var space = new Option<string[]>("--space")
        {
            HelpName = "prefix",
            Description = "also write and check test keys in this space or spread prefix; may be given several times",
        };
        var allSpaces = new Option<bool>("--all-spaces")
        {
            Description = "also write and check test keys in every space and spread prefix",
        };
        var node = new NodeOptions();
        var command = new Command("verify", Description) { duration, clients, rate, space, allSpaces };
        duration.Validators.Add(CheckTime);
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            using var signals = new StopSignals(cancellation);
            var load = new VerifyLoad(
                parsed.GetValue(clients), parsed.GetValue(rate),
                new SpaceSelection(parsed.GetValue(space) ?? [], parsed.GetValue(allSpaces)));
            var time = parsed.GetValue(duration) is { } text ? ReadTime(text) : null;
            using var display = new VerifyDisplay(output, TimeProvider.System);
            return await RunAsync(connection, output, display, load, time, signals.Token);
        }));
        return command;
    }

    /// <summary>Runs clients, prints the report, and returns the exit code.</summary>
    /// <exception cref="KevaException">The cluster does not answer, or refuses the keys, before the clients have begun.</exception>
    public static async Task<int> RunAsync(
        NodeConnection connection, CommandOutput output, VerifyDisplay display, VerifyLoad load, TimeSpan? duration, CancellationToken stop)
    {
        try
        {
            var run = new VerifyRun(connection, load, Guid.NewGuid().ToString("N")[..8], display, TimeProvider.System);
            var report = await run.RunAsync(duration, stop);
            var text = new VerifyText(report);
            output.Print(report.ToOutput(), CliJson.Default.VerifyOutput, () => "\n" + text.ToText(), text.ToTable);
            return report.ExitCode;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            Terminal.Error("stopped before the clients had begun");
            return ExitCode.Undecided;
        }
    }

    /// <summary>Refuses the option's value if it is not a duration.</summary>
    public static void CheckTime(OptionResult result)
    {
        if (result.Tokens is [var token] && ReadTime(token.Value) is null)
        {
            result.AddError($"{result.Option.Name} is a time such as 10m, not '{token.Value}'");
        }
    }

    /// <summary>Returns null if the text is not a valid duration for a run.</summary>
    public static TimeSpan? ReadTime(string text) =>
        DurationFormat.TryParse(text, out var time, out var hasUnit)
        && hasUnit
        && time > TimeSpan.Zero
        && time.TotalMilliseconds < int.MaxValue
            ? time
            : null;

    private static Option<int> NumberOption(string name, string description, int defaultValue, int max) => new(name)
    {
        HelpName = "number",
        Description = description,
        DefaultValueFactory = _ => defaultValue,
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= max)
            {
                return number;
            }

            result.AddError(string.Create(CultureInfo.InvariantCulture, $"{name} is a number from 1 to {max}, not '{text}'"));
            return defaultValue;
        },
    };
}
