using System.Collections.Immutable;
using Keva.Node.Clustering;
using Keva.Node.Contracts;
using Keva.Raft.Membership;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Node.Membership.Votes;

/// <summary>
/// Decides what the leader writes to Raft's log about the Akka cluster. Such a log entry lists the runs that are down. (A run is the life
/// of one node's process from start to stop.) If the Akka cluster that is recorded in the log has no live node left, the entry also names
/// the run that founds a new Akka cluster. The entry needs a majority to commit, so the two sides of a network partition can never declare
/// each other down.
/// </summary>
/// <param name="downAfter">How long a node may be without contact before its application's actors are considered dead.</param>
internal sealed class ActorClusterPolicy(TimeSpan downAfter)
{
    // How long the leader waits for gossip to report which nodes are in which Akka cluster.
    private static readonly TimeSpan GossipDelay = TimeSpan.FromSeconds(3);

    private readonly Dictionary<NodeRun, TimeSpan> silentSince = [];
    private TimeSpan? abandonedSince;

    /// <summary>
    /// This node is no longer the leader. Forgets all observations, because they will be out of date when the node leads again.
    /// </summary>
    public void Reset()
    {
        silentSince.Clear();
        abandonedSince = null;
    }

    /// <summary>The state of the Akka cluster that the leader should write to the log; null if the log is up to date.</summary>
    public ActorCluster? Next(AutopilotState state, ActorClusterView view)
    {
        var recorded = state.Configuration.Actors;
        if (IsAbandoned(state, view))
        {
            return new ActorCluster(view.Seed.IsNone ? view.Self : view.Seed, []);
        }

        var downed = FindDownNodes(state, view);
        return downed.AsSpan().SequenceEqual(recorded.Downed.AsSpan()) ? null : recorded with { Downed = downed };
    }

    private bool IsAbandoned(AutopilotState state, ActorClusterView view)
    {
        var seed = state.Configuration.Actors.Seed;
        if (seed.IsNone)
        {
            return true;
        }

        if (view.Self == seed || view.Seed == seed
            || state.Peers.Any(peer => peer.ActorSeed == seed && peer.Status == GossipStatus.Alive && state.IsConnected(peer.Node)))
        {
            abandonedSince = null;
            return false;
        }

        // An application's actors may still run on a node that this node cannot reach. In that case, wait for downAfter before founding a
        // new Akka cluster. By then, a node that is cut off from the majority has stopped its actors.
        var mayRunElsewhere = view.HasApplication
            && state.Configuration.Members.Any(member => member.Id != view.Self.Node && !state.IsConnected(member.Id));
        abandonedSince ??= state.Now;
        return state.Now - abandonedSince >= (mayRunElsewhere ? downAfter : GossipDelay);
    }

    private ImmutableArray<NodeRun> FindDownNodes(AutopilotState state, ActorClusterView view)
    {
        TrackSilence(state, view);
        var gone = view.Members
            .Select(member => member.Run)
            .Where(run => silentSince.TryGetValue(run, out var since) && state.Now - since >= TimeoutOf(run));
        return
        [
            .. state.Configuration.Actors.Downed.Where(run => view.Members.Any(member => member.Run == run)).Concat(gone)
                .DistinctBy(run => run.Node)
                .OrderBy(run => run.Node),
        ];

        // How long a node must be silent before it is declared down. The wait is short if the node is no longer in the Raft configuration,
        // or has announced that it is leaving: such a node will not return. Any other node is declared down after downAfter, but only if
        // Keva is embedded in an application. Without an application, there are no actors to move to another node.
        TimeSpan TimeoutOf(NodeRun run)
        {
            var isLeaving = view.Members.Contains(new ActorClusterMember(run, ActorSystemStatus.Leaving));
            if (isLeaving || state.Configuration.Find(run.Node) is null)
            {
                return GossipDelay;
            }

            return view.HasApplication ? downAfter : TimeSpan.MaxValue;
        }
    }

    private void TrackSilence(AutopilotState state, ActorClusterView view)
    {
        foreach (var run in view.Members.Select(member => member.Run).Where(run => run != view.Self))
        {
            if (!state.IsConnected(run.Node) || state.Followers.GetValueOrDefault(run.Node) is { IsActive: false })
            {
                silentSince.TryAdd(run, state.Now);
            }
            else
            {
                silentSince.Remove(run);
            }
        }

        foreach (var left in silentSince.Keys.Where(run => view.Members.All(member => member.Run != run)).ToArray())
        {
            silentSince.Remove(left);
        }
    }
}
