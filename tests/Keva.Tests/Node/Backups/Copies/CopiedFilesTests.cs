using Keva.Node.Backups.Copies;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Node.Backups.Schedule;
using Keva.Simulator.Backups;
using Keva.Tests.Node.Backups.Files;

namespace Keva.Tests.Node.Backups.Copies;

/// <summary>Which backups a follower deletes.</summary>
public sealed class CopiedFilesTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromHours(1);

    /// <param name="lacking">For each backup, oldest first: the letters of the spaces that it lacks.</param>
    /// <param name="left">The indexes of the backups that stay.</param>
    [Theory]
    [InlineData(new[] { "", "a", "a" }, new[] { 0, 2 })]
    [InlineData(new[] { "", "ab", "a" }, new[] { 0, 2 })]
    [InlineData(new[] { "", "a", "ab" }, new[] { 0, 1, 2 })]
    [InlineData(new[] { "", "a", "a", "ab", "ab" }, new[] { 0, 2, 4 })]
    [InlineData(new[] { "", "a", "b", "ab" }, new[] { 0, 1, 2, 3 })]
    [InlineData(new[] { "", "a", "ab", "" }, new[] { 0, 3 })]
    public void The_newest_state_of_each_space_stays_beyond_the_limit(string[] lacking, int[] left)
    {
        var files = new CopiedFiles(new SimulatedBackupDisk(), new CopyLimits(Keep: 2, MaxChangeBytes: 1 << 20));
        foreach (var (index, letters) in lacking.Index())
        {
            var extension = letters.Length == 0 ? BackupName.Complete : BackupName.Partial;
            var name = new BackupName("host1-00000000000000aa", index, DateTimeOffset.UnixEpoch + (index * Interval), extension);
            BackupSpace[] spaces = [new("a/", 1, 1, 1, letters.Contains('a')), new("b/", 2, 1, 1, letters.Contains('b'))];
            files.Backups[name] = new StoredBackup(name.ToString(), Bytes: 1, SampleBackup.Description.With(spaces, null), HasKeys: true);
            files.Prune(Interval, name, isLive: _ => false);
        }

        Assert.Equal(left, files.Backups.Keys.Select(name => (int)name.Number).Order());
    }
}
