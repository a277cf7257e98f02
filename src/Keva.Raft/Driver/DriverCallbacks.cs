using Keva.Raft.Membership;
using Keva.Raft.Messages;

namespace Keva.Raft.Driver;

/// <summary>What a <see cref="RaftDriver"/> asks its owner, or reports to it. Unlike the ports, these functions answer at once.</summary>
/// <param name="PrefaceOf">
/// Called just before a batch of proposals enters the log. Returns a proposal that must come first; null for none.
/// </param>
/// <param name="CheckChange">A leader calls this before it begins a change from <see cref="RaftDriver.RequestChange"/>.</param>
/// <param name="SnapshotWindow">Returns how many bytes of a snapshot may be under way to or from a peer; zero for one chunk.</param>
/// <param name="SnapshotAbandoned">Called with the follower and the reason when this server abandons the transfer of a snapshot.</param>
/// <param name="SnapshotOutdated">Called if a follower has installed a snapshot, but the log lacks the entries that follow it.</param>
internal sealed record DriverCallbacks(
    Func<IReadOnlyList<Proposal>, Proposal?> PrefaceOf,
    Func<ConfigurationChange, ChangeVeto?> CheckChange,
    Func<long> SnapshotWindow,
    Action<NodeId, string> SnapshotAbandoned,
    Action<NodeId> SnapshotOutdated);
