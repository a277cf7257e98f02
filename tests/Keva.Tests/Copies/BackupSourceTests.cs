using Keva.Node.Backups;
using Keva.Node.Gateway;
using Keva.Tests.Gateway;

namespace Keva.Tests.Copies;

public sealed class BackupSourceTests
{
    private readonly ScriptedKeyValueService service = new();
    private readonly List<BackupGroup> groups = [];

    public BackupSourceTests() => Add("", new ListedSnapshot(["a"], chunk: 1, revision: 3));

    [Fact]
    public async Task A_space_that_the_node_had_not_heard_of_is_in_the_backup()
    {
        // The node lags behind, and catches up when it reads.
        service.Before = () =>
        {
            Add("b/", new ListedSnapshot(["b/1"], chunk: 1, revision: 4));
            return Task.CompletedTask;
        };

        var opening = await new BackupSource(service, () => groups).OpenAsync(false, default);

        Assert.Equal(2, opening.Snapshot!.RecordCount);
    }

    [Fact]
    public async Task If_one_group_cannot_be_read_there_is_no_backup_and_no_snapshot_stays_open()
    {
        var opened = new ListedSnapshot(["b/1"], chunk: 1, revision: 4);
        var failure = new KevaFailure(KevaError.NotReady, "no");
        Add("b/", opened);
        groups.Add(new BackupGroup("c/"u8.ToArray(), _ => Task.FromResult(new BackupOpening(null, failure))));

        Assert.Equal(new BackupOpening(null, failure), await new BackupSource(service, () => groups).OpenAsync(false, default));
        Assert.True(opened.Closed.Task.IsCompleted);
    }

    private void Add(string prefix, ListedSnapshot snapshot) =>
        groups.Add(new BackupGroup(System.Text.Encoding.UTF8.GetBytes(prefix), _ => Task.FromResult(new BackupOpening(snapshot, null))));
}
