using System.Text.Json;
using Keva.Api;
using Keva.Cli.Commands.Gossip;
using Keva.Cli.Printing;
using Keva.Tests;

namespace Keva.Cluster.Tests.Gossip;

/// <summary>
/// Compares the output of the gossip commands with that of serf 0.8.2. Items that Serf prints in random order are sorted.
/// </summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class GossipTextTests
{
    private static readonly GossipMemberModel[] Members =
    [
        Member("a", 27950, "alive", ("zone", "eu"), ("role", "web")),
        Member("bravo-long", 27951, "alive", ("b", "2"), ("role", "db")),
        Member("c", 27952, "left"),
        Member("d", 27953, "left"),
    ];

    [Fact]
    public void Members_are_aligned_and_only_the_last_line_ends_without_spaces() => Assert.Equal(
        "a           127.0.0.1:27950  alive  role=web,zone=eu\n"
        + "bravo-long  127.0.0.1:27951  alive  b=2,role=db\n"
        + "c           127.0.0.1:27952  left   \n"
        + "d           127.0.0.1:27953  left",
        MembersText.Format(Members, isDetailed: false));

    [Fact]
    public void The_detailed_member_list_shows_protocol_versions() => Assert.Equal(
        "a           127.0.0.1:27950  alive  role=web,zone=eu  Protocol Version: 5  Available Protocol Range: [2, 5]\n"
        + "bravo-long  127.0.0.1:27951  alive  b=2,role=db       Protocol Version: 5  Available Protocol Range: [2, 5]\n"
        + "c           127.0.0.1:27952  left                     Protocol Version: 5  Available Protocol Range: [2, 5]\n"
        + "d           127.0.0.1:27953  left                     Protocol Version: 5  Available Protocol Range: [2, 5]",
        MembersText.Format(Members, isDetailed: true));

    [Fact]
    public void An_empty_member_list_prints_no_text() => Assert.Equal("", MembersText.Format([], isDetailed: false));

    [Fact]
    public void The_key_list_shows_how_many_nodes_have_each_key() => Assert.Equal(
        "==> Keys gathered, listing cluster keys...\n"
        + "\n"
        + "d/toMUi66wyOSfigHftxUkk21uUq9tLYHHadLvt5HXI=  [2/2]\n"
        + "l8VgTFa6Pgsv1n/+8eP+pU/IniFNjgHDMcZTO4zSpKE=  [1/2]",
        new KeyringText("list").Success(
            Result(2, [], ("l8VgTFa6Pgsv1n/+8eP+pU/IniFNjgHDMcZTO4zSpKE=", 1), ("d/toMUi66wyOSfigHftxUkk21uUq9tLYHHadLvt5HXI=", 2))));

    [Fact]
    public void Nodes_that_refuse_a_key_are_named() => Assert.Equal(
        "failed:  a           Removing the primary key is not allowed\n"
        + "failed:  bravo-long  Removing the primary key is not allowed\n"
        + "\n"
        + "Error removing key: 2/2 nodes reported failure",
        new KeyringText("remove").Failure(
            Result(2, [("bravo-long", "Removing the primary key is not allowed"), ("a", "Removing the primary key is not allowed")])));

    [Fact]
    public void Nodes_that_do_not_answer_are_counted() =>
        Assert.Equal("\nError installing key: 1/2 nodes reported success", new KeyringText("install").Failure(Result(1, [])));

    [Fact]
    public void Query_prints_acks_and_responses_with_their_totals()
    {
        QueryLine[] lines =
        [
            new("ack", "a", null, null, 0, 0),
            new("response", "a", "3 days\n", null, 0, 0),
            new("done", null, null, null, 1, 1),
        ];
        Assert.Equal(
            ["Ack from 'a'", "Response from 'a': 3 days", "Total Acks: 1", "Total Responses: 1"],
            lines.SelectMany(line => QueryText.Format(line, noAck: false)));
        Assert.Equal(["Total Responses: 1"], QueryText.Format(lines[2], noAck: true));
    }

    [Fact]
    public void Reachability_prints_one_line_if_all_live_nodes_answer()
    {
        var report = new ReachabilityReport(Members);
        Assert.Equal("Total members: 4, live members: 2", report.Heading);
        Assert.Empty(report.Acknowledge("a", isVerbose: false));
        Assert.Equal(["\tAck from 'bravo-long'"], report.Acknowledge("bravo-long", isVerbose: true));
        Assert.Equal("Successfully contacted all live nodes", report.Conclusion(times: null));
        Assert.Equal(
            "Query time: 3.20 sec, time to last response: 0.06 sec\nSuccessfully contacted all live nodes",
            report.Conclusion((TimeSpan.FromSeconds(3.2), TimeSpan.FromSeconds(0.061))));
        Assert.True(report.IsSuccess);
    }

    [Fact]
    public void Reachability_lists_missing_acks_with_troubleshooting_tips()
    {
        var report = new ReachabilityReport(Members);
        Assert.Empty(report.Acknowledge("a", isVerbose: false));

        Assert.StartsWith(
            "Received less acks than live nodes! Missing acks from:\n\tbravo-long\n"
            + "This could mean Serf gossip packets are being lost due to a misconfiguration or network issue.\n"
            + "\nTroubleshooting tips:\n* Ensure that the bind addr:port is accessible by all other nodes\n",
            report.Conclusion(times: null),
            StringComparison.Ordinal);
        Assert.False(report.IsSuccess);
    }

    [Fact]
    public void Reachability_reports_duplicate_acks_and_acks_from_nodes_that_are_not_alive()
    {
        var report = new ReachabilityReport(Members);
        foreach (var name in new[] { "a", "bravo-long", "c" })
        {
            Assert.Empty(report.Acknowledge(name, isVerbose: false));
        }

        Assert.Contains(
            "Received more acks than live nodes! Acks from non-live nodes:\n\tc\n",
            report.Conclusion(times: null),
            StringComparison.Ordinal);
        Assert.Equal(["Duplicate response from 'c'"], report.Acknowledge("c", isVerbose: false));
        Assert.StartsWith(
            "Duplicate responses means there is a misconfiguration. Verify that node names are unique.\n",
            report.Conclusion(times: null),
            StringComparison.Ordinal);
    }

    [Fact]
    public void The_round_trip_time_is_printed_with_three_decimals() =>
        Assert.Equal("Estimated a <-> bravo-long rtt: 0.560 ms", RttCommand.TextOf(new RoundTripModel("a", "bravo-long", 0.5601)));

    [Fact]
    public void Info_prints_sections_and_fields_sorted_by_name() => Assert.Equal(
        "agent:\n\tname = a\nevent_handlers:\nserf:\n\tencrypted = true\n\tevent_time = 4\ntags:\n\trole = web",
        InfoCommand.TextOf(JsonSerializer.Deserialize(
            """{"tags":{"role":"web"},"serf":{"event_time":4,"encrypted":true},"agent":{"name":"a"},"event_handlers":{}}""",
            CliJson.Default.InfoSections)!));

    private static GossipMemberModel Member(string name, int port, string status, params (string Name, string Value)[] tags) => new(
        name, $"127.0.0.1:{port}", port, tags.ToDictionary(tag => tag.Name, tag => tag.Value), status, new ProtocolModel(5, 2, 5));

    private static KeyringModel Result(int answers, (string Node, string Reason)[] failures, params (string Key, int Count)[] keys) => new(
        2,
        answers,
        failures.ToDictionary(failure => failure.Node, failure => failure.Reason),
        keys.ToDictionary(key => key.Key, key => key.Count),
        null);
}
