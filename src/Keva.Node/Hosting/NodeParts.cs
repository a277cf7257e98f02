using Akka.Actor;
using Keva.Node.Backups.Schedule;
using Keva.Node.Hosting.Reconciling;
using Keva.Node.Memory;
using Keva.Node.Services;

namespace Keva.Node.Hosting;

/// <summary>The parts of a node that <see cref="NodeLifecycle"/> has assembled.</summary>
/// <param name="Root">The parent of the node's actors.</param>
/// <param name="Backups">Null if the node saves no backups.</param>
internal sealed record NodeParts(
    NodeState State, IActorRef Root, ServiceLayer Layer, WatchBacklog Backlog, BackupScheduler? Backups, Reconciler Reconciler)
{
    /// <summary>The services with all rights.</summary>
    public NodeServices Services => Layer.Services;
}
