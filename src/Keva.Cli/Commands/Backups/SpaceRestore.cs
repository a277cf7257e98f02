using Keva.Cli.Commands.Spaces;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Node.Backups.Files;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Backups;

/// <summary>
/// <c>keva restore --space</c>: sends the backup to a node, which replaces the space. If the node will not replace a space that serves, the
/// command imports the keys. That happens with a token that may only write, and with a space that has keys.
/// </summary>
internal sealed class SpaceRestore : ClusterDestination
{
    private readonly string name;
    private readonly string route;

    /// <param name="name">The space or part.</param>
    /// <param name="force">Whether to give up a surviving replica that may be newer than the backup.</param>
    public SpaceRestore(NodeConnection connection, string name, bool force)
        : base(connection, RestoreForm.Space)
    {
        (this.name, Group, Keys) = (name, name, KeySelection.OfGroup(name));
        route = $"/v1/restore/{RequestText.Escape(name)}?force={(force ? "true" : "false")}";
    }

    /// <summary>Only hands the backup to the node. The space serves a while later.</summary>
    /// <exception cref="KevaException">The node refuses to replace the space.</exception>
    public async Task SendAsync(OpenBackup backup, CancellationToken cancellation)
    {
        await AskFirstAsync(backup, cancellation);
        await UploadAsync(backup, route, cancellation);
    }

    public override async Task<string> WriteAsync(OpenBackup backup, CancellationToken cancellation)
    {
        var space = await SpaceCommand.FindAsync(Connection, name, cancellation);
        var (isPart, isListed) = (BackupSpace.IsPartName(name), backup.Description.Spaces?.Any(one => one.Prefix == name) == true);
        if (space is { IsEnding: true } || (space is null && !isListed))
        {
            throw new RestoreRefusedException(
                isPart ? $"the cluster has no part '{name}': see keva space list"
                : $"there is no space '{name}'. Create the space first: keva space create {name}",
                ExitCode.NotFound);
        }

        if (!isPart && !isListed)
        {
            backup.RequireKeys(Keys);
        }

        try
        {
            await AskFirstAsync(backup, cancellation);
        }
        catch (KevaException refusal) when (!isPart && !refusal.IsTransient && space is { Health.HasQuorum: true })
        {
            await CompareAsync(backup, cancellation);
            var (written, existing) = await ImportMissingAsync(backup, cancellation);
            return Text($"{name} has {CountText.Of(written + existing, "key")} {backup.AsTheyWere}{backup.ExpiredNote}");
        }

        Unfinished = "the space may still wait for its keys, and refuse all requests";
        await UploadAsync(backup, route, cancellation);
        var restored = await new SpaceClient(Connection).AwaitServiceAsync(name, cancellation)
            ?? throw new RestoreRefusedException($"somebody has deleted the space '{name}' meanwhile", ExitCode.NotFound);
        var keys = CountText.Of((isPart ? restored.Keys : backup.Keys) ?? 0, "key");
        return Text($"{name} has {keys} {backup.AsTheyWere}{(isPart ? "" : backup.ExpiredNote)}");
    }

    private Task AskFirstAsync(OpenBackup backup, CancellationToken cancellation) =>
        SendBeginningAsync(backup, route + "&dry-run=true", wait: TimeSpan.Zero, cancellation);

    /// <exception cref="IOException">The space is in use.</exception>
    private async Task CompareAsync(OpenBackup backup, CancellationToken cancellation)
    {
        backup.RequireKeys(Keys);
        var space = await SpaceRestoreCheck.OpenAsync(Connection.Keys, name, cancellation);
        await foreach (var key in backup.ReadAsync(Keys, cancellation))
        {
            await space.CompareAsync(key.Entry, cancellation);
        }

        space.CompareEnd();
        if (space.Revision < backup.LatestRevision)
        {
            Terminal.Error(
                "this cluster has lower revisions than the backup, so it was not made from a backup or by 'keva cluster recover'. "
                + "Restart all clients that still hold revisions of the old cluster");
        }
    }
}
