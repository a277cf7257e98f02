using Keva.Cli.Commands.Repairs;
using Keva.Cli.Connection;
using Keva.Cluster.Tests.CommandLine;
using Keva.Node.Backups.Files;

namespace Keva.Cluster.Tests.Repairs;

public sealed class RemoteRepairClusterTests
{
    [Fact]
    public async Task One_open_backup_restores_several_groups()
    {
        await using var node = new StubHttpServer("{}", "200 OK", "Keva-Node: host1\r\n");
        using var connection = new NodeConnection(new NodeAddress(new Uri(node.Url), node.Url));
        var cluster = new RemoteRepairCluster(connection);
        await using var backup = CreateEmptyBackup();

        foreach (var group in (string[])["first", "second"])
        {
            backup.Position = 0;
            await cluster.RestoreAsync(group, backup, "the backup", force: false, CancellationToken.None);

            Assert.Contains(node.Requests, line => line.StartsWith($"PUT /v1/restore/{group}?force=false ", StringComparison.Ordinal));
        }
    }

    private static MemoryStream CreateEmptyBackup()
    {
        using var writer = new BackupWriter();
        var file = new MemoryStream();
        file.Write(writer.Begin(new BackupDescription("", "00000000000000aa", "host1", DateTime.UnixEpoch, 0, "2.0.0")).Span);
        file.Write(writer.End().Span);
        return file;
    }
}
