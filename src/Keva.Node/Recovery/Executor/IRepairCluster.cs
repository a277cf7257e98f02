using Keva.Api;

namespace Keva.Node.Recovery.Executor;

/// <summary>
/// The port through which a repair changes a cluster whose main group serves. A node uses its own services, and a command uses HTTP. If the
/// cluster refuses a change, the method throws.
/// </summary>
internal interface IRepairCluster
{
    /// <summary>Whether the space or part exists, and is not known to take writes.</summary>
    Task<bool> IsDownAsync(string group, CancellationToken cancellation);

    /// <summary>Removes a member that does not answer, even if spaces or parts lose their majority with it.</summary>
    Task RemoveAsync(string member, CancellationToken cancellation);

    /// <summary>Begins a new Raft group from the best surviving replica.</summary>
    Task<RebuildModel> RebuildAsync(string group, bool mayBeEmpty, CancellationToken cancellation);

    /// <summary>Begins a new Raft group from a backup.</summary>
    /// <param name="backup">Stays open.</param>
    /// <param name="name">The name of the backup in messages.</param>
    /// <param name="force">Whether the backup replaces a replica that may be newer.</param>
    Task RestoreAsync(string group, Stream backup, string name, bool force, CancellationToken cancellation);
}
