using System.Net;
using Keva.Node.Contracts;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Node.Security.Admission;

/// <summary>
/// Recognises the members of this node's cluster by their greetings, at any address, and remembers from where they have called.
/// Thread-safe.
/// </summary>
/// <remarks>
/// A node that joins, or that has been away, does not know all members yet, and its leader may be one of these. Such a member shows that it
/// belongs to the cluster by naming this node's id (<see cref="PeerHello.Callee"/>). Like a member's own id, that id is not public.
/// </remarks>
internal sealed class KnownMembers(NodeId self, ClusterId cluster, TimeProvider clock)
{
    /// <summary>How long a member waits for its log to confirm a caller that claims to be a member, too.</summary>
    public static readonly TimeSpan UnconfirmedLifetime = TimeSpan.FromMinutes(1);

    private const int MaxUnconfirmed = 256;

    private readonly Lock gate = new();
    private readonly Dictionary<NodeId, (IPAddress Address, long Time)> calls = [];
    private ClusterId cluster = cluster;
    private ClusterConfiguration configuration = ClusterConfiguration.Empty;

    /// <summary>Whether this node's Raft configuration contains this node.</summary>
    public bool IncludeSelf
    {
        get
        {
            lock (gate)
            {
                return IsConfirmed(self);
            }
        }
    }

    public void SetCluster(ClusterId id)
    {
        lock (gate)
        {
            cluster = id;
        }
    }

    public void SetConfiguration(ClusterConfiguration latest)
    {
        lock (gate)
        {
            foreach (var removed in configuration.Members.Where(member => latest.Find(member.Id) is null))
            {
                calls.Remove(removed.Id);
            }

            configuration = latest;
        }
    }

    /// <summary>Whether a greeting is a member's. If it is, the address counts as that member's address from now on.</summary>
    public bool TryRecordCall(PeerHello caller, IPAddress address)
    {
        lock (gate)
        {
            if (!IsInCluster(caller) || !(IsConfirmed(caller.Node) || caller.Callee == self))
            {
                return false;
            }

            if (calls.Count >= configuration.Members.Length + MaxUnconfirmed)
            {
                calls.Remove(calls.Where(call => !IsConfirmed(call.Key)).MinBy(call => call.Value.Time).Key);
            }

            calls[caller.Node] = (address, clock.GetTimestamp());
            return true;
        }
    }

    /// <summary>
    /// Whether the answer to this node's greeting is a member's. Naming this node's id proves nothing here, because the greeting has it.
    /// </summary>
    public bool Contain(PeerHello answer)
    {
        lock (gate)
        {
            var hasCalled = calls.TryGetValue(answer.Node, out var call) && IsRecent(call.Time);
            return IsInCluster(answer) && (IsConfirmed(answer.Node) || hasCalled);
        }
    }

    /// <summary>Whether a member has last called from this address.</summary>
    public bool Contain(IPAddress address)
    {
        lock (gate)
        {
            return calls.Any(call => call.Value.Address.Equals(address) && (IsConfirmed(call.Key) || IsRecent(call.Value.Time)));
        }
    }

    private bool IsInCluster(PeerHello remote) => !cluster.IsNone && remote.Cluster == cluster;

    private bool IsConfirmed(NodeId node) => configuration.Find(node) is not null;

    // A joining node learns the members only with the data, and that may take long.
    private bool IsRecent(long time) => !IsConfirmed(self) || clock.GetElapsedTime(time) < UnconfirmedLifetime;
}
