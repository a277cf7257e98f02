using Keva.Node.Contracts.Messages;

namespace Keva.Node.Gossip;

/// <summary>
/// Decides which seed addresses the gossip actor contacts next, and when. While this node knows no other live node, it contacts all seeds.
/// Once it knows a live node, it contacts only the seeds whose address belongs to no known node. Those seeds are worth retrying: if the
/// network was partitioned when the cluster began, they may be in the other partition. The exception is a node that asks to become a
/// member: it keeps contacting all seeds until it is admitted. Such a node may have left the cluster earlier, so it must announce that it
/// is back. If it did so only once and that message were lost, the other nodes would keep seeing it as leaving. The pauses between attempts
/// are short at first and then grow.
/// </summary>
internal sealed class SeedJoinPolicy(string ownAddress, Random random)
{
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(30);
    private const int MaxDoublings = 10;

    private IReadOnlyList<string> seeds = [];
    private int attempts;

    public IReadOnlyList<string> All => seeds;

    public void SetSeeds(IReadOnlyList<string> addresses)
    {
        seeds = [.. addresses
            .Where(address => !string.Equals(address, ownAddress, StringComparison.OrdinalIgnoreCase))
            .Distinct(StringComparer.Ordinal)];
        attempts = 0;
    }

    /// <summary>Whether this is the first attempt of a series. A failure is logged only for the first attempt.</summary>
    public bool IsFirstAttempt => attempts == 1;

    /// <param name="hasOthersAlive">Whether any other node is alive.</param>
    /// <param name="isJoining">Whether this node asks to become a member.</param>
    /// <param name="peers">The nodes that are known.</param>
    public IReadOnlyList<string> Next(bool hasOthersAlive, bool isJoining, IEnumerable<GossipPeer> peers)
    {
        IReadOnlyList<string> next = hasOthersAlive && !isJoining
            ? [.. seeds.Except(peers.Select(peer => peer.PeerAddress), StringComparer.OrdinalIgnoreCase)]
            : seeds;
        attempts = next.Count > 0 ? attempts + 1 : 0;
        return next;
    }

    /// <summary>
    /// The pause before the next attempt. It has a random part, so that nodes which start together do not retry at the same moments.
    /// </summary>
    public TimeSpan NextBackoff()
    {
        var backoff = attempts == 0 ? MaxBackoff : InitialBackoff * Math.Pow(2, Math.Min(attempts - 1, MaxDoublings));
        return (backoff < MaxBackoff ? backoff : MaxBackoff) * (0.5 + random.NextDouble() / 2);
    }
}
