using System.CommandLine;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Node.Base;

namespace Keva.Cli.Commands.Following;

/// <summary><c>keva backup retire</c>: makes the cluster forget a follower.</summary>
internal static class RetireCommand
{
    private const string Description = """
        Makes the cluster forget a follower, so that it no longer warns of that copy. Stop 'keva backup follow' first, or it comes back.
        The copy stays as it is. Needs the right 'operate'.

        Example:
          keva backup retire vault
        """;

    public static Command Create()
    {
        var name = new Argument<string>("name") { Description = "the follower's name, as 'keva cluster status' shows it" };
        var node = new NodeOptions(printsNothing: true);
        var retire = new Command("retire", Description) { name };
        node.AddTo(retire);
        retire.SetAction((parsed, cancellation) =>
        {
            var follower = parsed.GetRequiredValue(name);
            if (NodeName.Validate(follower) is { } problem)
            {
                Terminal.Error(Terminal.OneLine(problem));
                return Task.FromResult(ExitCode.Usage);
            }

            return node.RunAsync(parsed, async (connection, _) =>
            {
                await connection.SendAsync(HttpMethod.Delete, $"/v1/backup/followers/{follower}", cancellation);
                Terminal.Line($"retired {follower}");
                return ExitCode.Ok;
            });
        });
        return retire;
    }
}
