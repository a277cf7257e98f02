using Keva.Cli.Commands.Spaces;
using Keva.Cli.Connection;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Backups;

/// <summary><c>keva restore --spread</c>: sends the backup to a node, which fills the cluster.</summary>
/// <param name="force">Whether to accept a backup that lacks spaces or parts.</param>
internal sealed class RestoreIntoCluster(NodeConnection connection, bool force) : ClusterDestination(connection, RestoreForm.Spread)
{
    // The node may have to found the parts, and to wait for their first elections.
    private static readonly TimeSpan PrepareTimeout = TimeSpan.FromMinutes(5);

    public override async Task<string> WriteAsync(OpenBackup backup, CancellationToken cancellation)
    {
        var route = $"/v1/restore?force={(force ? "true" : "false")}";
        await SendBeginningAsync(backup, route + "&prepare=true", PrepareTimeout, cancellation);
        Unfinished = "the cluster may still wait for its keys, and refuse all requests for keys";
        await UploadAsync(backup, route, cancellation);
        await new SpaceClient(Connection).AwaitCatchUpAsync(_ => true, cancellation);
        return Text($"restored {CountText.Of(backup.Reader.Keys, "key")} {backup.AsTheyWere}");
    }
}
