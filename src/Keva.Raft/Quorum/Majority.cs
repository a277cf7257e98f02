using System.Collections.Immutable;
using Keva.Raft.Membership;

namespace Keva.Raft.Quorum;

/// <summary>The state of an election.</summary>
internal enum VoteResult
{
    Pending,
    Won,
    Lost,
}

/// <summary>
/// Counts majorities of a configuration's voters. A joint configuration needs a majority of the old voters and a
/// majority of the new ones (§4.3). Learners never count.
/// </summary>
internal static class Majority
{
    /// <summary>
    /// Each voter has a value, for example its match index. Returns the highest value that a quorum of voters has reached or exceeded.
    /// </summary>
    public static long ReachedBy(ClusterConfiguration configuration, Func<NodeId, long> valueOf)
    {
        var reached = ReachedBy(configuration.Voters, valueOf);
        return configuration.IsJoint ? Math.Min(reached, ReachedBy(configuration.OutgoingVoters, valueOf)) : reached;
    }

    /// <param name="voteOf">Returns true for a granted vote, false for a refused one, and null without an answer.</param>
    public static VoteResult Count(ClusterConfiguration configuration, Func<NodeId, bool?> voteOf)
    {
        var result = Count(configuration.Voters, voteOf);
        if (!configuration.IsJoint)
        {
            return result;
        }

        var outgoing = Count(configuration.OutgoingVoters, voteOf);
        return (result, outgoing) switch
        {
            (VoteResult.Lost, _) or (_, VoteResult.Lost) => VoteResult.Lost,
            (VoteResult.Won, VoteResult.Won) => VoteResult.Won,
            _ => VoteResult.Pending,
        };
    }

    private static long ReachedBy(ImmutableArray<NodeId> voters, Func<NodeId, long> valueOf)
    {
        if (voters.IsEmpty)
        {
            return 0;
        }

        Span<long> values = voters.Length <= 16 ? stackalloc long[voters.Length] : new long[voters.Length];
        for (var i = 0; i < voters.Length; i++)
        {
            values[i] = valueOf(voters[i]);
        }

        values.Sort();

        // The values are ascending. The voters from this position on are a majority, and each of them has at least this value.
        return values[(voters.Length - 1) / 2];
    }

    private static VoteResult Count(ImmutableArray<NodeId> voters, Func<NodeId, bool?> voteOf)
    {
        var granted = 0;
        var refused = 0;
        foreach (var voter in voters)
        {
            switch (voteOf(voter))
            {
                case true:
                    granted++;
                    break;
                case false:
                    refused++;
                    break;
            }
        }

        var needed = voters.Length / 2 + 1;
        if (granted >= needed)
        {
            return VoteResult.Won;
        }

        return voters.Length - refused < needed ? VoteResult.Lost : VoteResult.Pending;
    }
}
