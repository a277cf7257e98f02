using System.Text;
using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Schedule;
using Keva.Node.Backups.Transfer;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Recovery.Unattended;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Tests.Node.Backups.Files;

namespace Keva.Tests.Node.Recovery;

/// <summary>The cluster has two spaces. Each group has one key, whose revision is that of its backup.</summary>
public sealed class BackupSurveyTests : IDisposable
{
    private const string First = "00000000000000aa";
    private const string Second = "00000000000000bb";
    private const string Present = "00000000000000cc";

    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("keva-survey-");
    private readonly BackupSurvey survey;

    public BackupSurveyTests() => survey = new([new BackupDisk(directory.FullName)], long.MaxValue, static () => new MemoryStream());

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task A_later_state_of_a_group_that_cannot_be_used_is_a_problem()
    {
        Save(Present, 10, missing: []);
        Save(Present, 20, missing: ["b/"], Layout.FromSpaces(["b/"]) with { Number = 1 });
        Save(Present, 30, missing: ["a/"], Layout.FromSpaces(["a/", "b/"]) with { Number = 2 });

        var findings = await survey.RunAsync([Present], default);

        Assert.Matches("revision 20 .*'a/'.* revision 30", findings.Problem);
        Assert.Equal(["a/k=10", "b/k=30", "k=30"], await RestoreAsync(Present));
    }

    [Fact]
    public async Task While_a_group_is_down_since_a_recovery_only_that_group_comes_from_the_former_cluster()
    {
        Save(First, 10, missing: []);
        Assert.Equal(First, (await survey.RunAsync([Present, First], default)).Newest!.Description.ClusterId);
        Save(Present, 20, missing: ["a/"]);
        Save(Present, 30, missing: ["a/", "b/"]);

        var findings = await survey.RunAsync([Present, First], default);

        Assert.Null(findings.Problem);
        Assert.Equal([10, 20], findings.Newest!.Description.Groups.Select(group => group.LastIndex));
        Assert.Equal(["a/k=10", "b/k=20", "k=30"], await RestoreAsync(Present, First));
    }

    [Fact]
    public async Task The_partial_backups_of_all_former_clusters_count()
    {
        Save(First, 10, missing: []);
        Save(First, 15, missing: ["b/"]);
        Save(Second, 20, missing: ["a/"]);
        Save(Present, 30, missing: ["a/", "b/"]);

        Assert.Equal(["a/k=15", "b/k=20", "k=30"], await RestoreAsync(Present, Second, First));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Another_cluster_gives_no_keys_if_it_is_unrelated_or_a_complete_backup_follows_it(bool isFormer)
    {
        Save(First, 50, missing: []);
        Save(Present, 10, missing: isFormer ? [] : ["b/"]);
        Save(Present, 20, missing: ["a/"]);

        Assert.Equal(["a/k=10", "b/k=20", "k=20"], await RestoreAsync(isFormer ? [Present, First] : [Present]));
    }

    private void Save(string cluster, long revision, string[] missing, Layout? layout = null)
    {
        var description = SampleBackup.Description.With([Space("a/", 1), Space("b/", 2)], layout) with
        {
            ClusterId = cluster,
            Revision = revision,
            Main = new LogEntryModel(1, revision),
            Ordered = true,
        };
        var records = ((string[])["a/", "b/", ""]).Except(missing, StringComparer.Ordinal)
            .Select(group => KeyValueRecord.Create(new RecordView(Encoding.UTF8.GetBytes($"{group}k"), [], 1, revision, version: 1)));
        var name = FormattableString.Invariant($"{revision}{(missing is [] ? BackupName.Complete : BackupName.Partial)}");
        File.WriteAllBytes(Path.Combine(directory.FullName, name), SampleBackup.Of(records.Select(CheckpointRecords.From), description));

        BackupSpace Space(string prefix, uint number) =>
            missing.Contains(prefix) ? new(prefix, number, 0, 0, IsMissing: true) : new(prefix, number, 1, revision, IsMissing: false);
    }

    private async Task<List<string>> RestoreAsync(params string[] wanted)
    {
        await using var file = await survey.BuildIntoAsync(wanted, new MemoryStream(), default);
        file.Position = 0;
        using var reader = new BackupReader(file, "result");
        await reader.BeginAsync(default);
        List<string> keys = [];
        while (await reader.ReadAsync(default) is { } records)
        {
            foreach (var record in records)
            {
                keys.Add(FormattableString.Invariant($"{Encoding.UTF8.GetString(record.Key)}={record.ModRevision}"));
            }
        }

        return keys;
    }
}
