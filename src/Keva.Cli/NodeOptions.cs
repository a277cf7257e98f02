using System.CommandLine;
using Keva.Client;

namespace Keva.Cli;

/// <summary>The options that select a node and the output format. All commands that talk to a node have them.</summary>
internal sealed class NodeOptions
{
    private readonly Option<string?> address;
    private readonly Option<string?> ca;
    private readonly Option<string?> tokenFile;
    private readonly OutputFormatOption format;
    private readonly bool printsNothing;

    /// <param name="recursive">Whether subcommands have the options, too.</param>
    /// <param name="printsNothing">Whether the command has no output, and therefore no option for its format.</param>
    public NodeOptions(bool recursive = false, bool printsNothing = false)
    {
        this.printsNothing = printsNothing;
        address = NodeAddress.CreateOption(recursive);
        ca = TrustedAuthorities.CreateOption(recursive);
        tokenFile = ClientToken.CreateOption(recursive);
        format = new OutputFormatOption(recursive);
    }

    /// <summary>Whether the command concerns the node that it asks. Such a command must not pass over a node that is cut off.</summary>
    public bool IsAboutOneNode { get; init; }

    public void AddTo(Command command)
    {
        command.Options.Add(address);
        command.Options.Add(ca);
        command.Options.Add(tokenFile);
        if (!printsNothing)
        {
            format.AddTo(command);
        }
    }

    public CommandOutput OutputOf(ParseResult parsed) => format.Read(parsed);

    /// <summary>Connects to the node and runs an action.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="action">The action.</param>
    /// <param name="timeout">How long the node may take to answer; the default is 30 s.</param>
    /// <param name="token">A token to use instead of the one from the options.</param>
    public async Task<int> RunAsync(
        ParseResult parsed, Func<NodeConnection, CommandOutput, Task<int>> action, TimeSpan? timeout = null, string? token = null)
    {
        if (!NodeAddress.TryFind(parsed.GetValue(address), parsed.GetValue(ca), parsed.GetValue(tokenFile), out var node, out var problem))
        {
            Terminal.Error(problem);
            return ExitCode.Usage;
        }

        node = token is null ? node : node with { Token = token };
        node = await (IsAboutOneNode ? NodeChoice.FirstLiveAsync(node) : NodeChoice.FirstReadyAsync(node));
        using var connection = new NodeConnection(node, timeout, followsMajority: !IsAboutOneNode);
        try
        {
            return await action(connection, format.Read(parsed));
        }
        catch (KevaException exception)
        {
            Terminal.Error(RequestFailure.Explain(exception, node));
            return RequestFailure.ExitCodeOf(exception);
        }
    }
}
