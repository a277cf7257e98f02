using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Configuration;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Unattended;
using Keva.Store.Commands;
using Keva.Tests.Node.Backups.Files;

namespace Keva.Tests.Node.Recovery;

/// <summary>The nodes are named n1, n2 and so on, and each has its name as its id.</summary>
public sealed class LossJudgeTests
{
    private const string Lost = "00000000000000aa";
    private const string Other = "00000000000000bb";

    private static readonly string[] Three = ["n1", "n2", "n3"];
    private static readonly DesiredState Order = new() { Members = 3, Lost = Lost };

    private static readonly NodeInventory Empty = new(new ReplicasModel("", "", null, [], [new("", 0, null, null)]), Order)
    {
        IsComplete = true,
        Saved = [],
    };

    private static readonly NodeInventory Saver = Empty with { Saved = [new(Lost, At: 100)], Backup = BackupAt(7, 10), BackupFits = true };

    internal static NodeInventory Inventory { get; } = Saver with
    {
        Replicas = new ReplicasModel("n1", "1", Lost, [new("1", "n1", "", "")], [GroupOf("", 0), GroupOf("a/", 1)]),
        Backup = BackupAt(7, 10) with { Spaces = [new("a/", 1, 2, 10, false)] },
        Table = new GroupTable([new([.. "a/"u8], [1])], [Other], CommandVersion: 15, Revision: 5),
        Vote = "n1",
    };

    [Fact]
    public void Only_the_newest_log_says_which_voters_must_report()
    {
        var removed = Survivor(1, 1, voters: ["n2", "n3", "n4"]);

        Assert.Equal("n2", Judge(Empty, Survivor(1, 9, voters: ["n1", "n2"]), removed).Step?.Node.Name);
    }

    [Theory]
    [InlineData(2, 9, "n1")]
    [InlineData(1, 99, "n1")]
    [InlineData(2, 10, "n2")]
    [InlineData(3, 1, "n2")]
    public void A_backup_wins_only_if_it_is_newer_than_the_survivor(long term, long index, string winner) =>
        Assert.Equal(winner, Judge(Saver, Survivor(term, index), Empty).Step?.Node.Name);

    [Fact]
    public void The_backups_of_an_earlier_cluster_are_no_obstacle() =>
        Assert.Equal("n1", Judge(Saver, Empty with { Saved = [new(Other, At: 99)] }, Empty).Step?.Node.Name);

    [Fact]
    public void Nobody_acts_while_any_inventory_speaks_against_it()
    {
        NodeInventory[] obstacles =
        [
            Empty with { IsComplete = false },
            Empty with { Desired = Order with { Members = 5 } },
            Empty with { Desired = Order with { StartsEmpty = true } },
            Survivor(1, 1, voters: ["n2"]),
            Survivor(1, 1, voters: ["n1", "n2", "n4"]),
            Survivor(1, 1, cluster: Other),
            Empty with { Saved = [new(Other, At: 100)] },
            Empty with { Saved = [new(SuccessorId.Create(Lost, SuccessorKind.Restored, random: 1).ToString(), At: 0)] },
            Empty with { Saved = [new(SuccessorId.Create(Lost, SuccessorKind.RepairedByHand, random: 1).ToString(), At: 0)] },
            Empty with { Backup = BackupAt(8, 11), BackupFits = false },
            Empty with { HasProblem = true },
        ];

        Assert.NotNull(Judge(Saver, Empty, Empty).Step);
        Assert.All(obstacles, obstacle => Assert.Null(Judge(Saver, obstacle, Empty).Step));
        Assert.Null(Judge(Saver, Empty).Step);
        Assert.Null(Judge(Saver, Empty, Empty, Saver).Step);
        Assert.Null(Judge(Empty, Empty, Empty).Step);
    }

    [Fact]
    public void A_source_waits_for_the_replicas_of_other_nodes_only_if_it_has_no_data_of_its_own()
    {
        var order = Order with { Source = "n1" };
        var unknown = Empty with { IsComplete = false };

        Assert.IsType<RepairStep.Recover>(StepOf(Survivor(1, 9), unknown, Empty));
        Assert.Null(StepOf(Survivor(1, 9) with { IsComplete = false }, Empty, Empty));
        Assert.Null(StepOf(Saver, unknown, Empty));

        RepairStep? StepOf(params NodeInventory[] nodes) =>
            new LossJudge(order, Three, Name(nodes.Select(node => node with { Desired = order }))).Judge().Step;
    }

    [Fact]
    public void A_recovery_is_advised_only_after_all_founders_have_reported()
    {
        var nodes = Name([Saver]);

        Assert.Contains("recover=", new LossJudge(DesiredState.None, ["n1"], nodes).Judge().Reason, StringComparison.Ordinal);
        Assert.Contains("run on n2", new LossJudge(DesiredState.None, ["n1", "n2"], nodes).Judge().Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_complete_inventory_of_a_survivor_is_read_only_with_its_table()
    {
        Assert.NotNull(NodeInventory.Decode(Inventory.Encode()));
        Assert.Null(NodeInventory.Decode((Inventory with { Table = null }).Encode()));
    }

    // These ids are in the directories of clusters that release 1.3.0 has recovered.
    [Fact]
    public void The_ids_of_successors_keep_their_form()
    {
        Assert.Equal(SuccessorKind.Repaired, SuccessorId.KindOf("cac1907900000001", Lost));
        Assert.Equal(SuccessorKind.Restored, SuccessorId.KindOf("e2ecb84b00000001", Lost));
    }

    private static BackupDescription BackupAt(long revision, long index) =>
        SampleBackup.Description with { ClusterId = Lost, Revision = revision, Main = new(2, index), Spaces = null };

    private static StoredGroupModel GroupOf(string name, uint number) =>
        new(name, number, Refill: null, new ReplicaModel(new(1, 5), [["1", "2", "3"]], null, 1, 5, DateTimeOffset.UnixEpoch, null));

    private static NodeInventory Survivor(long term, long index, string[]? voters = null, string cluster = Lost)
    {
        voters ??= Three;
        var main = new ReplicaModel(new(term, index), [voters], Leader: null, Keys: null, Revision: 0, NewestAt: null, Layout: null);
        var members = voters.Select(name => new KnownMemberModel(name, name, "", ""));
        return Empty with
        {
            Replicas = new ReplicasModel("", "", cluster, [.. members], [new("", 0, Refill: null, main)]),
            Table = new GroupTable([], [], CommandVersions.Latest, Revision: 0),
        };
    }

    private static NodeInventory[] Name(IEnumerable<NodeInventory> nodes) =>
        [.. nodes.Select((node, i) => node with { Replicas = node.Replicas with { Node = $"n{i + 1}", NodeId = $"n{i + 1}" } })];

    private static LossVerdict Judge(params NodeInventory[] nodes) => new LossJudge(Order, Three, Name(nodes)).Judge();
}
