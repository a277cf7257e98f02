using System.CommandLine;
using Keva.Cli.Arguments;
using Keva.Cli.Printing;

namespace Keva.Cli;

/// <summary>Parses a command line and runs the command.</summary>
internal static class CommandRunner
{
    /// <summary>
    /// Take each argument literally. System.CommandLine would otherwise replace a word that begins with @ with the content of a file, and
    /// read <c>-hh</c> as <c>-h</c> twice.
    /// </summary>
    public static ParserConfiguration ParserOptions { get; } = new() { ResponseFileTokenReplacer = null, EnablePosixBundling = false };

    public static ParseResult Parse(RootCommand root, IReadOnlyList<string> arguments) =>
        root.Parse(CommandAliases.Translate(root, arguments), ParserOptions);

    /// <summary>What is wrong with the command line; null if the command can run.</summary>
    public static string? Validate(ParseResult parsed) =>
        parsed.Action is HelpTextAction ? null : UnknownOptionCheck.Validate(parsed) ?? UsageError.Validate(parsed);

    /// <summary>Runs the command and returns its exit code. Errors are printed.</summary>
    public static async Task<int> RunAsync(RootCommand root, IReadOnlyList<string> arguments, CancellationToken cancellation = default)
    {
        var parsed = Parse(root, arguments);
        if (Validate(parsed) is { } problem)
        {
            Terminal.Error(UsageError.Describe(parsed, problem));
            return ExitCode.Usage;
        }

        StandardStreams.OnClosedPipe = ClosedPipeRules.Of(parsed);

        // Each command handles signals itself, because a node must shut down gracefully on the first signal.
        try
        {
            return await parsed.InvokeAsync(
                new InvocationConfiguration { ProcessTerminationTimeout = null, EnableDefaultExceptionHandler = false }, cancellation);
        }
        catch (InputException exception)
        {
            Terminal.Error(exception.Message);
            return exception.ExitCode;
        }
        catch (ArgumentException exception) when (parsed.Tokens.Any(token => token.Value.Length == 0))
        {
            // Many libraries refuse an empty text, and each command may pass one on.
            Terminal.Error($"an argument is empty: {exception.Message}");
            return ExitCode.Usage;
        }
        catch (ReaderLeftException)
        {
            return ExitCode.Ok;
        }
        catch (OutputException exception)
        {
            Terminal.Error(exception.Message);
            return ExitCode.Failure;
        }
    }
}
