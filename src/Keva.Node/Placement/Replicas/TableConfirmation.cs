using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>Confirms once that this node's table of spaces is at least as new as its process. Until then, no replica may vote.</summary>
internal sealed class TableConfirmation(SpaceReplicaSetup setup, Action onConfirmed)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    private bool hasStarted;

    public void OnTable(SpaceTable table)
    {
        if (hasStarted || table.IsEmpty)
        {
            return;
        }

        hasStarted = true;
        if (setup.Views.WasReady)
        {
            // A node becomes ready only after it has caught up with group 0.
            onConfirmed();
        }
        else
        {
            SendRead();
        }
    }

    /// <summary>
    /// A linearizable read succeeds only on a member, and only after this node has applied everything that was committed. The store sends
    /// each new table to the <see cref="SpacesActor"/> before it answers the read.
    /// </summary>
    public void SendRead() => setup.Cluster.Tell(new ClientRead(SystemKeys.Spaces, ReadConsistency.Linearizable));

    public void OnRead(ReadOutcome outcome, ITimerScheduler timers)
    {
        if (outcome.Error is null)
        {
            onConfirmed();
        }
        else
        {
            timers.StartSingleTimer(SpacesActor.ConfirmTable.Instance, SpacesActor.ConfirmTable.Instance, RetryDelay);
        }
    }
}
