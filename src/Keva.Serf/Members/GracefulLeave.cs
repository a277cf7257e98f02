namespace Keva.Serf.Members;

/// <summary>
/// Leaves the cluster gracefully, so that other members mark this node as left rather than failed. The node first gossips its intent to
/// leave. It then gossips a farewell, which is a memberlist message in which the node declares itself dead. After that, the node still
/// answers pings for a while. Otherwise other nodes could suspect it of having failed, and that suspicion could spread faster than the
/// farewell.
/// </summary>
internal sealed class GracefulLeave(SerfContext context, MemberTable members)
{
    private Stage stage = Stage.NotStarted;

    /// <summary>Called at the end, when the node need not answer any more.</summary>
    public required Action Finished { get; init; }

    private enum Stage
    {
        NotStarted,
        Announcing,
        Leaving,
        Lingering,
    }

    public void Begin()
    {
        if (stage != Stage.NotStarted)
        {
            return;
        }

        stage = Stage.Announcing;
        members.IsLeaving = true;
        var hasListeners = members.HasOthersAlive;
        members.AnnounceLeave(context.Options.Name, prune: false, LeaveMemberlist);
        if (hasListeners)
        {
            context.Timers.Schedule(context.Options.BroadcastTimeout, LeaveMemberlist);
        }
        else
        {
            LeaveMemberlist();
        }
    }

    private void LeaveMemberlist()
    {
        if (stage == Stage.Announcing)
        {
            stage = Stage.Leaving;
            context.Timers.Schedule(context.Options.BroadcastTimeout, Linger);
            context.Memberlist.Leave(Linger);
        }
    }

    private void Linger()
    {
        if (stage == Stage.Leaving)
        {
            stage = Stage.Lingering;
            context.Timers.Schedule(context.Options.LeavePropagateDelay, Finish);
        }
    }

    private void Finish()
    {
        context.Outbox.Add(new LeaveFinished());
        Finished();
    }
}
