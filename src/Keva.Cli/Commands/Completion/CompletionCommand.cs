using System.CommandLine;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Completion;

/// <summary><c>keva completion</c>: prints a script that makes a shell complete the program's commands.</summary>
internal static class CompletionCommand
{
    private const string Description = """
        Prints a tab completion script for bash, zsh or PowerShell. A comment in the script says how to install it.

        Example:
          keva completion bash
          eval "$(keva completion bash)"
          keva completion zsh
          keva completion powershell
        """;

    private static readonly (string Shell, Func<CompletionNode, string> Script)[] Shells =
        [("bash", BashCompletion.Generate), ("zsh", ZshCompletion.Generate), ("powershell", PowerShellCompletion.Generate)];

    public static Command Create(RootCommand root)
    {
        var shell = new Argument<string>("shell") { Description = "bash, zsh or powershell" };
        shell.CompletionSources.Add([.. Shells.Select(known => known.Shell)]);
        shell.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && Shells.All(known => known.Shell != token.Value))
            {
                result.AddError($"there are completions for bash, zsh and powershell, but not for '{token.Value}'");
            }
        });
        var command = new Command("completion", Description) { shell };
        command.SetAction(parsed =>
        {
            var name = parsed.GetValue(shell);
            Terminal.Line(Shells.First(known => known.Shell == name).Script(CompletionNode.FromCommand(root)));
            return ExitCode.Ok;
        });
        return command;
    }
}
