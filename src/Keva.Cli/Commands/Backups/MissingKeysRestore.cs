using Keva.Api;
using Keva.Cli.Connection;
using Keva.Client;
using Keva.Client.Json;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Backups;

/// <summary><c>keva restore --missing</c>: writes the keys that the cluster lacks.</summary>
internal sealed class MissingKeysRestore(NodeConnection connection) : ClusterDestination(connection, RestoreForm.Missing)
{
    public override async Task<string> WriteAsync(OpenBackup backup, CancellationToken cancellation)
    {
        if (Group is null && Keys.Prefix.Length > 0)
        {
            var (written, existing) = await ImportMissingAsync(backup, cancellation);
            return Text($"restored {CountText.Of(written, "key")}; {existing} existed{backup.ExpiredNote}");
        }

        Unfinished = "only a part of the keys may be restored";
        var route = $"/v1/restore{(Group is null ? "" : "/" + RequestText.Escape(Group))}?missing=true";
        var counts = KevaJson.Read((await UploadAsync(backup, route, cancellation)).Body.Span, ApiJson.Default.MissingKeysModel);
        return Text($"restored {CountText.Of(counts.Restored, "key")}; {counts.Existing} existed");
    }
}
