using System.Collections.Immutable;
using System.Reflection;
using Akka.Actor;
using Akka.Cluster;
using Akka.Util;

namespace Keva.Node.Membership.Clustering;

/// <summary>
/// Repeats this node's request to join at the other members, until the Akka cluster has marked this node as up. Akka asks only one member,
/// and members ignore the gossip of a node that they do not know. If that one member dies before it has notified the others, Akka alone
/// leaves this node outside for ever.
/// </summary>
internal sealed class JoinRepeater : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // Akka's public methods do not send this message for a node that has been welcomed. The field is null if an application brings a
    // version of Akka in which the message has changed. The node then joins as it does with Akka alone. The type's name is a constant,
    // so that the native compiler keeps the constructor.
    private static readonly ConstructorInfo? JoinMessage = Type.GetType("Akka.Cluster.InternalClusterAction+Join, Akka.Cluster")
        ?.GetConstructor([typeof(UniqueAddress), typeof(ImmutableHashSet<string>), typeof(AppVersion)]);

    private readonly Cluster cluster;

    public JoinRepeater(Cluster cluster)
    {
        this.cluster = cluster;
        Receive<Ask>(ask => Timers.StartPeriodicTimer(nameof(AskDue), new AskDue(ask.Members), TimeSpan.Zero, Interval));
        Receive<AskDue>(due => Send(due.Members));

        // The members answer with a welcome. This actor drops the welcome, because gossip brings the same state to Akka.
        ReceiveAny(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private void Send(IReadOnlyList<Address> members)
    {
        // SelfMember may lag behind the event that has started the timer. Until it catches up, it shows this node as removed.
        var status = cluster.SelfMember.Status;
        if (status == MemberStatus.Removed && !cluster.IsTerminated)
        {
            return;
        }

        if (JoinMessage is null || status is not (MemberStatus.Joining or MemberStatus.WeaklyUp))
        {
            Timers.CancelAll();
            return;
        }

        var join = JoinMessage.Invoke([cluster.SelfUniqueAddress, cluster.SelfRoles, cluster.Settings.AppVersion]);
        foreach (var member in members)
        {
            Context.ActorSelection(new RootActorPath(member) / "system" / "cluster" / "core" / "daemon").Tell(join, Self);
        }
    }

    /// <summary>Names the members to ask. Replaces the earlier list.</summary>
    public sealed record Ask(IReadOnlyList<Address> Members);

    private sealed record AskDue(IReadOnlyList<Address> Members);
}
