using System.CommandLine;
using Keva.Cli.Commands;

namespace Keva.Cluster.Tests.Released;

/// <summary>The program's internals that the release lists use. Except for the log, they observe all else from outside.</summary>
internal static class ProgramInternals
{
    public static RootCommand CreateRootCommand() => KevaCommands.Create();
}
