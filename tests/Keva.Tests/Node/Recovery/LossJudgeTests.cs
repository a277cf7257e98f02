using System.Text;
using Keva.Api;
using Keva.Node.Configuration;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Unattended;
using Keva.Store.Commands;
using Keva.Tests.Node.Backups.Files;

namespace Keva.Tests.Node.Recovery;

public sealed class LossJudgeTests
{
    private const string Lost = "00000000000000aa";
    private const string Other = "00000000000000bb";

    private static readonly DesiredState Order = new() { Members = 3, Lost = Lost };
    private static readonly LossReport Empty = new("1", Order, []);
    private static readonly LossReport Saver = Empty with { Saved = [new(Lost, At: 100)], Offer = new(7, new(2, 10), Fits: true) };

    internal static LossReport LargestReport { get; } = new(
        Lost,
        Order with { Source = new string('n', 64), Discarded = Other },
        [.. Enumerable.Repeat(new SavedCluster(Lost, uint.MaxValue), 4)])
    {
        Log = new(Lost, new(long.MaxValue, long.MaxValue), HasMajority: false, new string('n', 64)),
        Offer = new(long.MaxValue, new(long.MaxValue, long.MaxValue), Fits: false),
        Vote = new string('n', 64),
    };

    internal static NodeInventory Inventory { get; } = new(
        new ReplicasModel("n1", "1", Lost, [new("1", "n1", "", "")], [GroupOf("", 0), GroupOf("a/", 1)]), Order)
    {
        Backup = SampleBackup.Description with { ClusterId = Lost, Revision = 7, Main = new(2, 10), Spaces = [new("a/", 1, 2, 10, false)] },
        Table = new GroupTable([new([.. "a/"u8], [1])], [Other], CommandVersion: 15, Revision: 5),
    };

    [Fact]
    public void A_recovery_waits_for_the_inventory_of_every_node()
    {
        var verdict = new LossJudge(Order, ["n1", "n2", "n3"], ReportsOf(Saver, Empty, Empty)).Judge();

        Assert.True(verdict is { Step: null, IsPending: true });
    }

    [Fact]
    public void A_report_tells_nodes_of_1_3_0_to_wait_for_the_inventory() =>
        Assert.Contains("\"shares\":true", Encoding.UTF8.GetString(Empty.Encode()), StringComparison.Ordinal);

    [Fact]
    public void Only_the_newest_log_says_which_voters_must_report()
    {
        var removed = Empty with { Node = "3", Log = new(Lost, new(1, 1), HasMajority: true, SilentVoter: "n4") };

        Assert.Equal("n2", Judge(Empty, Empty with { Log = new(Lost, new(1, 9), HasMajority: false) }, removed).Node);
    }

    [Fact]
    public void The_largest_report_fits_into_an_answer() => Assert.InRange(LargestReport.Encode().Length, 0, LossReport.MaxBytes);

    [Theory]
    [InlineData(LossReport.MaxBytes, true)]
    [InlineData(6000, false)]
    public void A_report_is_read_only_up_to_a_limit(int spaces, bool isRead) =>
        Assert.Equal(isRead, LossReport.Decode([.. LargestReport.Encode(), .. Enumerable.Repeat((byte)' ', spaces)]) is not null);

    [Theory]
    [InlineData(2, 9, "n1")]
    [InlineData(1, 99, "n1")]
    [InlineData(2, 10, "n2")]
    [InlineData(3, 1, "n2")]
    public void A_backup_wins_only_if_it_is_newer_than_the_survivor(long term, long index, string winner) =>
        Assert.Equal(winner, Judge(Saver, Empty with { Log = new(Lost, new(term, index), HasMajority: false) }, Empty).Node);

    [Fact]
    public void The_backups_of_an_earlier_cluster_are_no_obstacle() =>
        Assert.Equal("n1", Judge(Saver, Empty with { Saved = [new(Other, At: 99)] }, Empty).Node);

    [Fact]
    public void Nobody_acts_while_any_report_speaks_against_it()
    {
        LossReport[] obstacles =
        [
            Empty with { Desired = Order with { Members = 5 } },
            Empty with { Desired = Order with { StartsEmpty = true } },
            Empty with { Log = new(Lost, new(1, 1), HasMajority: true) },
            Empty with { Log = new(Lost, new(1, 1), HasMajority: false, SilentVoter: "n4") },
            Empty with { Log = new(Other, new(1, 1), HasMajority: false) },
            Empty with { Saved = [new(Other, At: 100)] },
            Empty with { Saved = [new(SuccessorId.Create(Lost, isRepaired: false, random: 1).ToString(), At: 0)] },
            Empty with { Offer = new(8, new(2, 11), Fits: false) },
            Empty with { HasProblem = true },
        ];

        Assert.All(obstacles, obstacle => Assert.Null(Judge(Saver, obstacle, Empty).Step));
        Assert.Null(Judge(Saver, Empty).Step);
        Assert.Null(Judge(Saver, Empty, Empty, Saver).Step);
        Assert.Null(Judge(Empty, Empty, Empty).Step);
    }

    [Fact]
    public void A_recovery_is_advised_only_after_all_founders_have_reported()
    {
        var reports = new SortedDictionary<string, LossReport>(StringComparer.Ordinal) { ["n1"] = Saver };

        Assert.Contains("recover=", new LossJudge(DesiredState.None, ["n1"], reports).Judge().Reason, StringComparison.Ordinal);
        Assert.Contains("run on n2", new LossJudge(DesiredState.None, ["n1", "n2"], reports).Judge().Reason, StringComparison.Ordinal);
    }

    private static StoredGroupModel GroupOf(string name, uint number) =>
        new(name, number, Refill: null, new ReplicaModel(new(1, 5), [["1", "2", "3"]], null, 1, 5, DateTimeOffset.UnixEpoch, null));

    private static SortedDictionary<string, LossReport> ReportsOf(params LossReport[] reports) =>
        new(reports.Index().ToDictionary(one => $"n{one.Index + 1}", one => one.Item), StringComparer.Ordinal);

    private static LossVerdict Judge(params LossReport[] reports)
    {
        var named = ReportsOf(reports);
        var inventories = named.ToDictionary(one => one.Key, one => InventoryOf(one.Key, one.Value), StringComparer.Ordinal);
        return new LossJudge(Order, ["n1", "n2", "n3"], named) { Inventories = inventories }.Judge();
    }

    private static NodeInventory InventoryOf(string name, LossReport report)
    {
        var main = report.Log is { } log ? new ReplicaModel(log.Last, Voters: [], null, null, Revision: 0, null, null) : null;
        return new NodeInventory(new ReplicasModel(name, report.Node, report.Log?.Cluster, [], [new("", 0, Refill: null, main)]), Order)
        {
            Backup = report.Offer is { } offer
                ? SampleBackup.Description with { ClusterId = Lost, Revision = offer.Revision, Main = offer.Last, Spaces = null }
                : null,
            Table = main is null ? null : new GroupTable([], [], CommandVersions.Latest, Revision: 0),
        };
    }
}
