using Keva.Cli;
using Keva.Cli.Arguments;
using Keva.Cli.Commands;
using Keva.Cli.Printing;

StandardStreams.Install();
if (ArgumentEncoding.Validate(args) is { } problem)
{
    Terminal.Error(problem);
    return ExitCode.Usage;
}

if (OpenFileLimit.IsTooLow(OpenFileLimit.MinForCommand))
{
    return ExitCode.Usage;
}

return await CommandRunner.RunAsync(KevaCommands.Create(), args);
