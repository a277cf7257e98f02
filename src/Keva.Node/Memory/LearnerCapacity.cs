using Keva.Raft.Messages;

namespace Keva.Node.Memory;

/// <summary>
/// The voter with the least capacity limits the whole cluster. So a learner must have enough capacity before it may vote.
/// </summary>
internal static class LearnerCapacity
{
    // The automatic limits of equal machines differ a little.
    private const double EqualLimitRatio = 0.95;

    /// <summary>
    /// Whether the learner would stop writes as a voter. A learner that is as large as a voter makes nothing worse, and so it can replace a
    /// voter of a full cluster.
    /// </summary>
    public static bool IsTooSmall(NodeCapacity learner, IEnumerable<NodeCapacity> voters) =>
        learner.BytesAbove(EvictionFloor.HighWatermark) > 0 && voters.All(voter => learner.MaxBytes < EqualLimitRatio * voter.MaxBytes);
}
