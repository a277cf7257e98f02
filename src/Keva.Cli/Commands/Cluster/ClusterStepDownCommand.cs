using System.CommandLine;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Cluster;

/// <summary><c>keva cluster step-down</c>: moves the leaders of all Raft groups off a member.</summary>
internal static class ClusterStepDownCommand
{
    private const string Description = """
        Moves all leaders off a member. The member keeps its replicas, votes and serves. It leads again after a restart or after --cancel,
        and whenever no other voter can lead.

        Example:
          keva cluster step-down host2
          keva cluster step-down host2 --cancel
        """;

    public static Command Create()
    {
        var member = new Argument<string>("member") { Description = "the member's name" };
        member.CompletionSources.Add(MemberNames.Known);
        var cancel = new Option<bool>("--cancel") { Description = "let the member lead again" };
        var node = new NodeOptions();
        var command = new Command("step-down", Description) { member, cancel };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(
            parsed, (connection, output) => RunAsync(connection, output, parsed.GetValue(member)!, parsed.GetValue(cancel), cancellation)));
        return command;
    }

    private static async Task<int> RunAsync(
        NodeConnection asked, CommandOutput output, string name, bool cancels, CancellationToken cancellation)
    {
        var cluster = await new ClusterClient(asked).GetAsync(cancellation);
        if (cluster.Find(name) is not { } member)
        {
            Terminal.Error($"no member is called '{name}'; the members are {string.Join(", ", cluster.Members.Select(one => one.Name))}");
            return ExitCode.NotFound;
        }

        // Seen from this machine, the address that a member announces may lead to another node.
        var address = name == cluster.Node ? null : asked.Node.ForMember(member.HttpAddress, member.Tls);
        using var connection = new NodeConnection((address ?? asked.Node) with { Others = [] });
        var client = new ClusterClient(connection);
        var own = await client.GetAsync(cancellation);
        if (MemberSurvey.DescribeOtherNode(cluster, member, own) is { } other)
        {
            Terminal.Error($"{name} does not answer at {member.HttpAddress}: {other}; give its address with --address");
            return ExitCode.Failure;
        }

        await client.PostAsync("step-down", new MemberChangeRequest(Member: null, Cancel: cancels), cancellation);
        output.PrintDone(cancels ? "may_lead" : "stepped_down", cancels ? $"{name} may lead again" : $"{name} leads no group", name);
        return ExitCode.Ok;
    }
}
