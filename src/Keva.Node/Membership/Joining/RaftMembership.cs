using Akka.Actor;
using Keva.Node.Base;
using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Node.Membership.Joining;

/// <summary>
/// Tracks the members in Raft's log. This class reports changes to operators, stores on disk whether this node is a member, and stops the
/// node after its removal (<see cref="LocalMembership"/>).
/// </summary>
/// <param name="setup">The settings and dependencies of the membership actor.</param>
/// <param name="node">This node's id.</param>
/// <param name="leaving">
/// The requests to leave. While a request is pending, this class does not stop the node: the host stops the node once it has left.
/// </param>
/// <param name="self">The membership actor.</param>
/// <param name="timing">
/// The membership actor, for access to its timers. The timers exist only after the actor's constructor has run.
/// </param>
internal sealed class RaftMembership(MembershipActorSetup setup, NodeId node, LeaveRequests leaving, IActorRef self, IWithTimers timing)
{
    private static readonly TimeSpan RemovalGrace = TimeSpan.FromSeconds(2);

    private readonly LocalMembership own = new(node, isJoinRequested: !setup.Options.JoinAddresses.IsEmpty);
    private string reportedMembers = "";

    /// <summary>See <see cref="LocalMembership.IsAdmitted"/>.</summary>
    public bool IsAdmitted => own.IsAdmitted;

    /// <summary>See <see cref="LocalMembership.IsInConfiguration"/>.</summary>
    public bool IsInConfiguration => own.IsInConfiguration;

    /// <inheritdoc cref="LocalMembership.Begin"/>
    public void Begin(bool isAdmitted, bool hasRunBefore) => own.Begin(isAdmitted, hasRunBefore);

    public void OnConfiguration(ConfigurationInForce message)
    {
        if (message is { IsCommitted: true, Configuration.IsJoint: false })
        {
            Report(message.Configuration);
        }

        var wasAdmitted = own.IsAdmitted;
        own.OnConfiguration(message.Configuration, message.IsCommitted);
        if (own.IsAdmitted != wasAdmitted)
        {
            SaveAdmission();
        }

        if (own.HasEnded && !leaving.IsLeaving)
        {
            // Wait a moment before stopping. If this node was removed and added again while it was down, it receives the removal first, and
            // the addition a little later.
            timing.Timers.StartSingleTimer(RemovalDue.Instance, RemovalDue.Instance, RemovalGrace);
        }
    }

    public void OnRemovalDue()
    {
        if (own.HasEnded)
        {
            RejoinIfRequested();
        }

        StopIf(own.HasEnded);
    }

    /// <summary>The leader says that this node is not a member.</summary>
    public void OnMembershipEnded()
    {
        RejoinIfRequested();
        StopIf(own.MayHaveMissedRemoval);
    }

    private void RejoinIfRequested()
    {
        if (!setup.Views.WasReady && !leaving.IsLeaving && own.TryRejoin())
        {
            SaveAdmission();
        }
    }

    private void SaveAdmission() =>
        setup.Identities.SetAdmitted(own.IsAdmitted, problem => self.Tell(new AdmissionSaved(problem), ActorRefs.NoSender));

    private void StopIf(bool isRemoved)
    {
        if (isRemoved && !leaving.IsLeaving)
        {
            // A node can learn of its removal from its log or from the leader's message, and either can come first. So neither shows
            // whether the node was removed before or after it started. Readiness does show that: to become ready, the node must apply every
            // entry that was committed when it started.
            throw new NodeRemovedException(wasReady: setup.Views.WasReady);
        }
    }

    private void Report(ClusterConfiguration configuration)
    {
        var names = string.Join(", ", configuration.Members.Select(member => member.Name).Order(StringComparer.Ordinal));
        if (names != reportedMembers)
        {
            reportedMembers = names;
            NodeLog.MembersChanged(setup.Logger, names);
        }
    }
}

/// <summary>The wait after a removal is over. The membership actor now stops the node, unless the node joins again.</summary>
internal sealed record RemovalDue
{
    public static readonly RemovalDue Instance = new();
}
