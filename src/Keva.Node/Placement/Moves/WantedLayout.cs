using Keva.Store.Layouts;

namespace Keva.Node.Placement.Moves;

/// <summary>Where an operator wants the keys.</summary>
/// <param name="Replicas">The number of replicas of each new group.</param>
internal sealed record WantedLayout(LayoutRules Rules, int Replicas)
{
    /// <summary>Whether the existing parts get this number of replicas, too.</summary>
    public bool SetsParts { get; init; } = true;

    /// <summary>Whether to begin although the estimate exceeds a node's limit.</summary>
    public bool IgnoresCapacity { get; init; }
}
