using System.Numerics;

namespace Keva.Tests.Node.Routing;

/// <summary>
/// Models of how a space ends. Group 0's table says which spaces there are; each space has a Raft group of its own, whose members hear of a
/// change of the table at different times.
/// </summary>
public sealed class DeletedSpaceTests
{
    private const int MaxStates = 50_000;

    [Fact]
    public void Stale_members_keep_serving_a_space_that_was_deleted_only_from_the_table() =>
        Assert.NotNull(FindViolation(new SpaceDeletionModel(EndsInLogFirst: false)));

    [Fact]
    public void No_member_serves_a_space_that_was_deleted_in_its_own_log_first()
    {
        var way = FindViolation(new SpaceDeletionModel(EndsInLogFirst: true));
        Assert.True(way is null, $"There is a way: {string.Join("; ", way ?? [])}");
    }

    [Fact]
    public void Revisions_are_reused_unless_group_0_jumps_above_the_deleted_space()
    {
        Assert.NotNull(FindViolation(new ReusedKey(Jumps: false)));
        Assert.Null(FindViolation(new ReusedKey(Jumps: true)));
    }

    private static IReadOnlyList<string>? FindViolation(SpaceDeletionModel first) =>
        ModelChecker.FindViolation(first, space => space.Next(), space => space.IsServedAfterItsEnd, MaxStates);

    private static IReadOnlyList<string>? FindViolation(ReusedKey first) =>
        ModelChecker.FindViolation(first, key => key.Next(), key => key.IsMistaken, MaxStates);

    /// <summary>A space on three members. A set of members is a bit mask with one bit per member.</summary>
    /// <param name="EndsInLogFirst">Whether the space's log ends before the table drops the space.</param>
    private sealed record SpaceDeletionModel(bool EndsInLogFirst)
    {
        private const int Members = 3;

        /// <summary>The members whose log says that the space has ended.</summary>
        private int Ended { get; init; }

        /// <summary>The members that know that the table has dropped the space, and have given their replicas up.</summary>
        private int Gone { get; init; }

        private bool IsDropped { get; init; }

        /// <summary>Whether a majority served a read as linearizable after the deletion was acknowledged.</summary>
        public bool IsServedAfterItsEnd { get; private init; }

        public IEnumerable<(string Step, SpaceDeletionModel State)> Next()
        {
            for (var member = 1; member < 1 << Members; member <<= 1)
            {
                if (EndsInLogFirst && (Gone & member) == 0)
                {
                    yield return ($"{member} learns of the end from the log", this with { Ended = Ended | member });
                }

                if (IsDropped)
                {
                    yield return ($"{member} learns of the new table", this with { Gone = Gone | member });
                }

                if (IsDropped && CanServe(member))
                {
                    yield return ($"{member} serves a read", this with { IsServedAfterItsEnd = true });
                }
            }

            if (!EndsInLogFirst || IsMajority(Ended))
            {
                yield return ("the table drops the space", this with { IsDropped = true });
            }
        }

        // A leader has a majority behind it, and its log is as long as any log of that majority.
        private bool CanServe(int leader) => ((Ended | Gone) & leader) == 0
            && Enumerable.Range(1, (1 << Members) - 1)
                .Any(voters => (voters & leader) != 0 && IsMajority(voters) && (voters & (Ended | Gone)) == 0);

        private static bool IsMajority(int members) => BitOperations.PopCount((uint)members) > Members / 2;
    }

    /// <summary>A key that exists in a space, and after the end of the space again in group 0.</summary>
    /// <param name="Jumps">Whether group 0, when it drops the space, continues above the space's highest revision.</param>
    private sealed record ReusedKey(bool Jumps)
    {
        private const int Highest = 4;

        private int SpaceRevision { get; init; }

        private int GroupRevision { get; init; }

        private bool HasSpaceEnded { get; init; }

        /// <summary>The revision at which a client read the key in the space; 0 before that read.</summary>
        private int Read { get; init; }

        /// <summary>Whether the client's <c>If-Match</c> fitted a value that the client never read.</summary>
        public bool IsMistaken { get; private init; }

        public IEnumerable<(string Step, ReusedKey State)> Next()
        {
            if (GroupRevision < Highest)
            {
                yield return ("somebody writes another key of group 0", this with { GroupRevision = GroupRevision + 1 });
            }

            if (!HasSpaceEnded && SpaceRevision < Highest)
            {
                yield return ("somebody writes the key, and the client reads it", this with
                {
                    SpaceRevision = SpaceRevision + 1,
                    Read = SpaceRevision + 1,
                });
            }

            if (!HasSpaceEnded)
            {
                yield return ("the space ends", this with
                {
                    HasSpaceEnded = true,
                    GroupRevision = Jumps ? Math.Max(GroupRevision, SpaceRevision) : GroupRevision,
                });
            }
            else
            {
                yield return (
                    "somebody writes the key, and the client changes it if it is as the client read it",
                    this with { IsMistaken = GroupRevision + 1 == Read });
            }
        }
    }
}
