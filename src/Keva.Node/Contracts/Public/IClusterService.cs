namespace Keva.Node.Gateway;

/// <summary>
/// Lets operators remove members from the cluster and transfer leadership. Any node accepts these requests and passes them on to the
/// leader. Each method returns null once the change is done, or the reason why it was not done.
/// </summary>
public interface IClusterService
{
    /// <summary>
    /// Removes this node from the cluster, leaves the gossip pool, and stops the node. Unless <paramref name="force"/> is set, the request
    /// is refused if too few voters would remain.
    /// </summary>
    Task<KevaFailure?> LeaveAsync(bool force);

    /// <summary>Removes a member. If the member is running, it stops.</summary>
    /// <param name="member">The member's name.</param>
    /// <param name="onlyIfFailed">Refuse the removal if the member answers.</param>
    /// <param name="force">Remove the member even if the remaining voters could not survive another failure.</param>
    Task<KevaFailure?> RemoveAsync(string member, bool onlyIfFailed, bool force);

    /// <summary>Makes another node the leader.</summary>
    /// <param name="member">The name of the new leader; null for the member whose log is most complete.</param>
    Task<KevaFailure?> TransferAsync(string? member);
}
