using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Node.Membership.Joining;

/// <summary>
/// Knows whether this node is a member of its cluster. It is not enough that a configuration in the node's own log contains the node: an
/// uncommitted entry can be overwritten, and then the other nodes have no record of this node.
/// </summary>
/// <param name="self">This node.</param>
/// <param name="isJoinRequested">Whether the node was started with <c>--join</c>.</param>
internal sealed class LocalMembership(NodeId self, bool isJoinRequested)
{
    private bool isCommitted;
    private bool wasInConfiguration;
    private bool isRestarted;

    /// <summary>Whether any committed Raft configuration has contained this node since the node last asked to join.</summary>
    public bool IsAdmitted { get; private set; }

    /// <summary>Whether the present configuration contains the node, committed or not.</summary>
    public bool IsInConfiguration { get; private set; }

    /// <summary>
    /// Whether the node has been a member at some time since it started, and a committed configuration has then removed it.
    /// </summary>
    public bool HasEnded => IsAdmitted && wasInConfiguration && !IsInConfiguration && isCommitted;

    /// <summary>
    /// Whether the node must stop if the leader says that it is not a member. A removed node gets no more entries. So its log may lack the
    /// removal, or the node may not know that the removal is committed. A node that restarts after its removal must stop, too. The
    /// exception is a restart with <c>--join</c>, which asks the cluster to add the node again.
    /// </summary>
    public bool MayHaveMissedRemoval => IsAdmitted && (IsInConfiguration || (wasInConfiguration ? !isCommitted : !isJoinRequested));

    /// <summary>
    /// Called when the leader or the log says that this node is not a member, and the node has not served since its start. If the node was
    /// removed while it was down and is now told to join, it asks to join with the data that it has. Returns whether it does.
    /// This can happen several times, because old entries that name the node may arrive after the leader's word.
    /// </summary>
    public bool TryRejoin()
    {
        if (!isJoinRequested || !isRestarted || !(HasEnded || MayHaveMissedRemoval))
        {
            return false;
        }

        IsAdmitted = false;
        wasInConfiguration = false;
        return true;
    }

    /// <param name="isAdmitted">Whether the node was a member, as stored on its disk.</param>
    /// <param name="hasRunBefore">Whether the node knew its cluster before this start. It may then have been a member unawares.</param>
    public void Begin(bool isAdmitted, bool hasRunBefore = false)
    {
        IsAdmitted = isAdmitted;
        isRestarted = hasRunBefore;
    }

    /// <summary>Called when a new Raft configuration has taken effect, or when the current one has been committed.</summary>
    public void OnConfiguration(ClusterConfiguration configuration, bool committed)
    {
        isCommitted = committed;
        IsInConfiguration = configuration.Find(self) is not null;
        if (IsInConfiguration)
        {
            wasInConfiguration = true;
            IsAdmitted |= committed;
        }
        else if (!wasInConfiguration && isJoinRequested)
        {
            // The node left or was removed before, and now wants to join again.
            IsAdmitted = false;
        }
    }
}
