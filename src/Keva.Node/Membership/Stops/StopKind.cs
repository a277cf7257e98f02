namespace Keva.Node.Membership.Stops;

/// <summary>What a supervisor that asks for the stop permit wants to do.</summary>
internal enum StopKind
{
    /// <summary>The supervisor stops the node only if the cluster can spare it.</summary>
    Restart,

    /// <summary>The supervisor must stop the node in any case, so the node waits only if waiting can help.</summary>
    Termination,

    /// <summary>Like a termination. If all running members ask for a shutdown, all may stop at once.</summary>
    Shutdown,
}
