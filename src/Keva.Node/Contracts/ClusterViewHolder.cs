using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Contracts;

/// <summary>The latest view of the cluster, readable from any thread. Only the gateway actor writes it.</summary>
internal sealed class ClusterViewHolder(ClusterView initial, IStatusSource source)
{
    private volatile ViewPublished latest = new(initial, null);
    private volatile bool wasReady;

    public ClusterView Current => source.IsStuck && latest.View is { IsReady: true } view
        ? view with { IsReady = false, NotReadyReason = $"the node {new MemberFitness(Handicap.Stuck).Fault}" }
        : latest.View;

    /// <summary>Whether this node has been ready to serve at some time since it started.</summary>
    public bool WasReady => wasReady;

    /// <summary>Raft statistics from the same moment as <see cref="Current"/>; null until Raft runs on this node.</summary>
    public ConsensusStatistics? Statistics => latest.Statistics;

    /// <summary>
    /// Records why other nodes cannot reach this node. While the node is not ready, this reason is appended to the
    /// <see cref="ClusterView.NotReadyReason"/> of each published view. Call this before publishing the first view.
    /// </summary>
    public void Isolate(string reason)
    {
        Isolation = reason;
        Publish(latest);
    }

    public void Publish(ViewPublished view)
    {
        wasReady |= view.View.IsReady;
        latest = view.View is { IsReady: false, NotReadyReason: { } reason } && Isolation is not null
            ? view with { View = view.View with { NotReadyReason = $"{reason}; {Isolation}" } }
            : view;
    }

    /// <summary>Evaluates the whole cluster now. The cost grows with the number of spaces.</summary>
    public ClusterStatus Evaluate() => source.Evaluate(Current);

    /// <summary>Like <see cref="Evaluate()"/>, for a view that the caller has already read.</summary>
    public ClusterStatus Evaluate(ClusterView view) => source.Evaluate(view);

    /// <summary>Whether this node has chosen a cluster, but has never heard from a leader, so that it has no data and no vote.</summary>
    internal bool IsBlank => latest is { Statistics: not null, View: { Term.Value: 0, Health.Voters: 0 } };

    /// <summary>Why other nodes cannot reach this one; null if they can.</summary>
    public string? Isolation { get; private set; }

    /// <summary>The time on the leader's clock, which decides when keys expire; null if this node does not know that time.</summary>
    public DateTimeOffset? LogTimeAt(TimeSpan now) => latest.LogTime?.TimeAt(now);

    /// <summary>The time of day at which this node last heard from a leader; null if it never did.</summary>
    internal DateTimeOffset? LastContact(TimeProvider clock) => clock.GetUtcNow() - AgeAt(clock.GetElapsedTime(0));

    /// <summary>Time since this node last heard from a leader; null if it never did.</summary>
    public TimeSpan? AgeAt(TimeSpan now) => latest.LeaderContact is { } contact ? now - contact : null;
}
