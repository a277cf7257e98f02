namespace Keva.Node.Membership.Stops;

/// <summary>Why a node asks for the stop permit. The log stores the numbers.</summary>
internal enum StopKind
{
    /// <summary>The supervisor stops the node only if the cluster can spare it.</summary>
    Restart = 0,

    /// <summary>The supervisor must stop the node in any case, so the node waits only if waiting can help.</summary>
    Termination = 1,

    /// <summary>Like a termination. If all running members ask for a shutdown, all may stop at once.</summary>
    Shutdown = 2,

    /// <summary>The node has got SIGTERM, and wants to leave the cluster before it exits.</summary>
    Leave = 3,
}
