using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Simulator.Operations;

namespace Keva.Simulator.Tests;

public sealed class LeftSourcesTests
{
    [Theory]
    [InlineData(20, false, 30, true)]
    [InlineData(10, true, 30, true)]
    [InlineData(10, false, 20, true)]
    [InlineData(10, false, 30, false)]
    public void A_later_replica_conflicts_with_a_backup_only_if_its_node_lags_and_has_other_groups(
        long main, bool hasSameGroups, long space, bool canBeCombined)
    {
        StoredGroupModel[] groups = [Replica("", 0, main), Replica("s/", 1, space), Replica("gone/", 2, 5)];
        var survivor = new ReplicasModel("n1", "1", "feed", [], hasSameGroups ? groups[..2] : groups);

        Assert.Equal(canBeCombined, new LeftSources([survivor], [Backup(20)]).CanBeCombined());
    }

    [Theory]
    [InlineData(20, true)]
    [InlineData(15, true)]
    [InlineData(10, false)]
    public void Backups_of_two_nodes_conflict_only_if_the_newest_has_an_earlier_state_of_a_group(long filledFrom, bool canBeCombined)
    {
        var filled = new BackupSpace("s/", 1, 1, filledFrom, IsMissing: false) { From = new(filledFrom, DateTime.UnixEpoch) };

        Assert.Equal(canBeCombined, new LeftSources([], [Backup(15), Backup(30) with { Spaces = [filled] }]).CanBeCombined());
    }

    private static StoredGroupModel Replica(string name, uint group, long last) =>
        new(name, group, Refill: null, new ReplicaModel(new(1, last), [["1", "2", "3"]], null, null, null, null, null));

    private static BackupDescription Backup(long position) => new("keva", "feed", "n2", DateTime.UnixEpoch, position, "2.0.0")
    {
        Main = new(1, position),
        Spaces = [new BackupSpace("s/", 1, 1, position, IsMissing: false)],
    };
}
