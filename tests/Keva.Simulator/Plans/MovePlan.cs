using Keva.Simulator.World;
using Keva.Store.Layouts;

namespace Keva.Simulator.Plans;

/// <summary>The steps in which a slice of live keys moves. Each step is an entry that some group has just committed.</summary>
internal enum MoveMoment
{
    /// <summary>Group 0 has other rules, and the new groups that they need.</summary>
    KeysAreWantedElsewhere,

    SliceIsAnnounced,

    /// <summary>The old group closes the keys, and returns their records.</summary>
    SliceIsRead,

    SliceIsInstalled,

    SliceIsSwitched,

    /// <summary>Group 0 gives the slice up.</summary>
    SliceIsReopened,

    /// <summary>Another group learns what has become of the slice.</summary>
    SliceIsOpened,
}

/// <summary>A step of a move that a group has just committed.</summary>
/// <param name="Slice">The slice that was closed in the group before the step; null if there was none.</param>
internal sealed record MoveStep(MoveMoment Moment, uint Group, LayoutChange Change, Slice? Slice);

/// <summary>What happens in a run in which live keys move, in addition to the faults of the whole cluster.</summary>
internal sealed record MovePlan
{
    /// <summary>How often a fault hits a <see cref="MoveMoment"/>.</summary>
    public required double AmbushRate { get; init; }

    /// <summary>Whether nodes also crash in the steps that found and end the groups.</summary>
    public required bool HasSpaceAmbush { get; init; }

    /// <summary>The longest time between two requests of the operator.</summary>
    public required TimeSpan LongestRest { get; init; }

    /// <summary>Whether the operator never separates the keys of an order, so that no node may refuse a transaction over them.</summary>
    public required bool KeepsOrdersTogether { get; init; }

    public required TimeSpan LongestThinkTime { get; init; }

    /// <summary>A limit for the bytes in one append. The mover fits its pages and slices to that size.</summary>
    public required int MaxAppendBytes { get; init; }

    /// <summary>Every sixth seed moves keys. The lowest seeds do not, because they are known to catch many planted bugs.</summary>
    public static bool IsOf(int seed) => seed % 6 == 5 && seed > 20;

    public static IEnumerable<int> SeedsFrom(int first) => Enumerable.Range(first, int.MaxValue - Math.Max(first, 0)).Where(IsOf);

    public static MovePlan Draw(Dice dice) => new()
    {
        AmbushRate = dice.Pick([0, 0.03, 0.1, 0.25]),
        HasSpaceAmbush = dice.Chance(0.15),
        LongestRest = dice.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(8)),
        KeepsOrdersTogether = dice.Chance(0.5),
        MaxAppendBytes = dice.Chance(0.6) ? dice.Between(100, 300) : int.MaxValue,
        LongestThinkTime = dice.Spread(TimeSpan.FromMilliseconds(40), TimeSpan.FromMilliseconds(300)),
    };
}
