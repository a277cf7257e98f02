using System.Text.Json;
using Keva.Api;
using Keva.Cli;
using Keva.Cli.Commands;
using Keva.Cli.Commands.Spreading;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class SpreadTextTests
{
    [Fact]
    public void The_plan_describes_the_costs_and_effects_of_spreading()
    {
        var plan = JsonSerializer.Deserialize(
            """
            {"dry_run":true,"changes":true,"parts":9,"replicas":3,"keys_to_move":1000000,"bytes_to_move":123456789,
             "kept":[{"prefix":"app/","reason":"sessions","keys":12,"bytes":1234}],"counted_seconds":3600,"uncounted":["host3"],
             "nodes":[{"name":"host1","bytes_before":100,"bytes_after":40,"max_bytes":1000},{"name":"host2","bytes_before":7}],
             "failures_survived_before":2,"failures_survived_after":1}
            """,
            ApiJson.Default.SpreadPlanModel)!;

        Assert.Equal(
            """
            The keys outside spaces will be spread over 9 parts with 3 replicas each.
            About 1,000,000 keys (117.7 MiB) will move.
            The cluster keeps serving meanwhile, and the keys keep their revisions and deadlines.

            Each further node adds room. Write throughput rises if there are hundreds of concurrent callers.
            Transactions over several parts, prefix deletes and keys of sessions keep working.
            But they get slower, need the main group, and gain nothing from further nodes.
            etcd's clients lose access to spread keys. 'keva unspread' brings the keys back.

            These prefixes stay in the main group, where everything works as fast as before:
            prefix  keys  size     reason
            app/    12    1.2 KiB  a program ties these keys to sessions

            The nodes have counted for 60 minutes how programs use the keys. If a program runs less often, name its prefix with --keep.
            The plan lacks the counts of host3.

            node   now    afterwards  limit
            host1  100 B  40 B        1000 B
            host2  7 B    0 B         -

            All keys stay available with 1 failed node, instead of 2 now. With --replicas 5, they stay available with 2.
            """.ReplaceLineEndings("\n"),
            SpreadPlanText.FormatSpread(plan, ""));
    }

    [Theory]
    [InlineData(0, 0, "[........................] 0 of about 0 keys (0 %)")]
    [InlineData(1000, 2000, "[############............] 1,000 of about 2,000 keys (50 %)")]
    [InlineData(3000, 2000, "[#######################.] 3,000 of about 3,000 keys (99 %)")]
    public void The_progress_bar_tolerates_a_wrong_estimate(long moved, long estimate, string bar) =>
        Assert.Equal(bar, SpreadText.BarOf(new MoveModel(moved, estimate, Obstacle: null)));

    [Theory]
    [InlineData("spread --replicas 4", "3 or 5")]
    [InlineData("spread --parts 0", "from 1 to 64")]
    [InlineData("spread user: --status", "--status")]
    [InlineData("spread --status --yes", "--status")]
    [InlineData("space create a/ --replicas 2", "3 or 5")]
    [InlineData("kv delete a --no-atomic", "--prefix")]
    public void A_wrong_command_line_is_refused_before_a_node_is_asked(string line, string problem) => Assert.Contains(
        problem, CommandRunner.Validate(CommandRunner.Parse(KevaCommands.Create(), line.Split(' '))), StringComparison.Ordinal);
}
