using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Store.Backups;
using Keva.Tests.Node.Backups.Files;

namespace Keva.Tests.Node.Backups.Moments;

/// <summary>The chain continues a backup of revision 100, at entry 10 of group 0.</summary>
public sealed class ReplayedDescriptionTests
{
    private static readonly BackupDescription Start =
        SampleBackup.Description with { Revision = 100, Main = new(1, 10), Ordered = true, Chain = new ChainLink("1", 1, []) };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Changes_of_an_older_release_that_no_position_follows_may_be_of_any_entry(bool isPlaced)
    {
        var replayed = Replay(Start, revision: 101);

        replayed.Add(new Change(ChangeKind.Deleted, 101) { Key = "a"u8 });
        if (isPlaced)
        {
            replayed.Add(new PositionRecord(Group: 0, Index: 11, Term: 1, Revision: 101).ToChange(new byte[PositionRecord.ValueSize]));
        }

        Assert.Equal(isPlaced ? null : BackupDescription.NoBound, replayed.Build().UpperBoundOf(""));
    }

    [Theory]
    [InlineData(100, 11L)]
    [InlineData(101, null)]
    public void The_upper_bound_of_the_first_backup_lasts_until_its_batch_ends(long revision, long? upperBound)
    {
        var bounds = new Dictionary<string, LogEntryModel>(StringComparer.Ordinal) { [""] = new(1, 11) };
        var replayed = Replay(Start with { UpperBounds = bounds }, revision);

        if (revision > Start.Revision)
        {
            var batch = new PositionRecord(Group: 0, Index: 11, Term: 1, Revision: 101) { FirstIndex = 11, FirstRevision = 99 };
            replayed.Add(batch.ToChange(new byte[PositionRecord.ValueSize]));
        }

        Assert.Equal(upperBound, replayed.Build().UpperBoundOf("")?.Index);
    }

    private static ReplayedDescription Replay(BackupDescription start, long revision)
    {
        var backup = new StoredBackup("first.backup", Bytes: 1, start, HasKeys: true);
        return new(new RestorePoint(new ClusterFiles(start.ClusterId, [backup], []), backup, new(revision, start.TakenAt), Frames: 1));
    }
}
