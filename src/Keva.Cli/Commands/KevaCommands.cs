using System.CommandLine;
using System.CommandLine.Help;
using Keva.Cli.Arguments;
using Keva.Cli.Commands.Backups;
using Keva.Cli.Commands.Cluster;
using Keva.Cli.Commands.Completion;
using Keva.Cli.Commands.Gossip;
using Keva.Cli.Commands.ImportExport;
using Keva.Cli.Commands.Keys;
using Keva.Cli.Commands.Locks;
using Keva.Cli.Commands.Queues;
using Keva.Cli.Commands.Restarts;
using Keva.Cli.Commands.Setup;
using Keva.Cli.Commands.Shell;
using Keva.Cli.Commands.Spaces;
using Keva.Cli.Commands.Spreading;
using Keva.Cli.Commands.Usage;
using Keva.Cli.Commands.Verification;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands;

/// <summary>All commands of the program.</summary>
internal static class KevaCommands
{
    private const string Description = "Keva is a distributed key-value store.";

    public static RootCommand Create()
    {
        var start = new StartOptionSet();
        var root = new RootCommand(Description);
        start.AddTo(root);
        root.SetAction((parsed, cancellation) => StartCommand.RunAsync(start, parsed, cancellation));
        root.Subcommands.Add(StartCommand.Create());
        root.Subcommands.Add(DevCommand.Create());
        AddForRunningNodes(root, CommandInput.Standard);
        root.Subcommands.Add(RestoreCommand.Create());
        root.Subcommands.Add(LockCommand.Create());
        root.Subcommands.Add(QueueCommand.Create());
        root.Subcommands.Add(ShellCommand.Create());
        root.Subcommands.Add(InitCommand.Create());
        root.Subcommands.Add(LoginCommand.Create());
        root.Subcommands.Add(RestartCommand.Create());
        root.Subcommands.Add(CertCommand.Create());
        root.Subcommands.Add(CompletionCommand.Create(root));
        return WithCustomHelp(root);
    }

    /// <summary>The commands that are useful at the prompt of <c>keva shell</c>.</summary>
    public static RootCommand CreateForShell()
    {
        var root = new RootCommand("Type a command, or 'exit'. Tab completes, arrows bring back earlier lines.");
        AddForRunningNodes(root, CommandInput.Commands);
        return WithCustomHelp(root);
    }

    private static void AddForRunningNodes(RootCommand root, CommandInput input)
    {
        root.Subcommands.Add(KvCommand.Create(input));
        root.Subcommands.Add(BackupCommand.Create());
        root.Subcommands.Add(ExportCommand.Create());
        root.Subcommands.Add(ImportCommand.Create(input));
        root.Subcommands.Add(ClusterCommand.Create());
        root.Subcommands.Add(TopCommand.Create());
        root.Subcommands.Add(HealthCommand.Create());
        root.Subcommands.Add(ActorCommand.Create());
        root.Subcommands.Add(VerifyCommand.Create());
        root.Subcommands.Add(MembersCommand.Create());
        root.Subcommands.Add(EventCommand.Create());
        root.Subcommands.Add(QueryCommand.Create());
        root.Subcommands.Add(MonitorCommand.Create());
        root.Subcommands.Add(ReachabilityCommand.Create());
        root.Subcommands.Add(RttCommand.Create());
        root.Subcommands.Add(ForceLeaveCommand.Create());
        root.Subcommands.Add(InfoCommand.Create());
        root.Subcommands.Add(KeysCommand.Create());
        root.Subcommands.Add(KeygenCommand.Create());
        root.Subcommands.Add(LocksCommand.Create());
        root.Subcommands.Add(TokenCommand.Create());
        root.Subcommands.Add(SpaceCommand.Create());
        root.Subcommands.Add(SpreadCommand.Create());
        root.Subcommands.Add(SpreadCommand.CreateUnspread());
        root.Subcommands.Add(ConfigCommand.Create());
    }

    private static RootCommand WithCustomHelp(RootCommand root)
    {
        root.Options.Remove(root.Options.OfType<HelpOption>().Single());
        root.Options.Add(new HelpOption("--help", "-h", "-?") { Description = "shows this", Action = new HelpTextAction() });
        root.Options.OfType<VersionOption>().Single().Action = new VersionTextAction();
        AddSlashHelp(root);
        return root;
    }

    /// <summary>
    /// Adds <c>/h</c> and <c>/?</c>, which show the help in many Windows programs. Commands with arguments do not get these options,
    /// because an argument such as a key may itself be <c>/h</c>. However, a command does get them if its only argument is the name of a
    /// setting, because such a name never begins with a slash.
    /// </summary>
    private static void AddSlashHelp(Command command)
    {
        if (command.Arguments.All(argument => argument.Name == ConfigCommand.SettingArgument))
        {
            command.Options.Add(
                new Option<bool>("/h", "/?") { Description = "shows the help", Hidden = true, Action = new HelpTextAction() });
        }

        foreach (var sub in command.Subcommands)
        {
            AddSlashHelp(sub);
        }
    }
}
