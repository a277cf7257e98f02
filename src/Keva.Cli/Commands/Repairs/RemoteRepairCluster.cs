using Keva.Api;
using Keva.Cli.Commands.Backups;
using Keva.Cli.Commands.Cluster;
using Keva.Cli.Commands.Spaces;
using Keva.Cli.Connection;
using Keva.Client;
using Keva.Node.Backups.Files;
using Keva.Node.Recovery.Executor;

namespace Keva.Cli.Commands.Repairs;

/// <summary>The cluster of a node that a command reaches over HTTP. A refusal is a <see cref="KevaException"/>.</summary>
internal sealed class RemoteRepairCluster(NodeConnection node) : IRepairCluster
{
    // A space has a quorum before it has a leader. It reports its size only when it has both.
    public async Task<bool> IsDownAsync(string group, CancellationToken cancellation) =>
        await node.Keys.Operations.GetSpaceAsync(group, cancellation)
            is not (null or { IsRestoring: false, Keys: not null, Health.HasQuorum: true });

    public Task RemoveAsync(string member, CancellationToken cancellation) =>
        new ClusterClient(node).DownAsync(member, force: true, abandonsSpaces: true, cancellation);

    public Task<RebuildModel> RebuildAsync(string group, bool mayBeEmpty, CancellationToken cancellation) =>
        new SpaceClient(node).RebuildAsync(group, nodesAreStopped: true, mayBeEmpty, cancellation);

    public async Task RestoreAsync(string group, Stream backup, string name, bool force, CancellationToken cancellation)
    {
        using var reader = new BackupReader(backup, name);
        var opened = new OpenBackup(backup, name, reader, await reader.BeginAsync(cancellation));
        await new SpaceRestore(node, group, force).SendAsync(opened, cancellation);
    }
}
