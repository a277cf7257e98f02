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
        Assert.Equal(["a/k=10", "b/k=30", "k=30"], await RestoreAsync(findings));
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

    /// <summary>Builds the state that the survey has offered, as a recovery does.</summary>
    private async Task<List<string>> RestoreAsync(BackupFindings findings)
    {
        await using var file = await survey.BuildIntoAsync(findings.Newest!.Description.ClusterId, new MemoryStream(), default);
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
