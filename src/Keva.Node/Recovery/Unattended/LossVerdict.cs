using Keva.Node.Configuration;
using Keva.Node.Recovery.Repairs;

namespace Keva.Node.Recovery.Unattended;

/// <summary>Who recovers a lost cluster, or why nobody does.</summary>
/// <param name="Reason">For operators. Null if nothing is known to be lost, and founders may form a cluster.</param>
internal sealed record LossVerdict(string? Reason)
{
    /// <summary>The step, which names the node that must take it; null if no node may act.</summary>
    public RepairStep.InDirectory? Step { get; init; }

    /// <summary>The plan of which the step is the beginning.</summary>
    public RepairPlan? Plan { get; init; }

    /// <summary>The node with the newest state of group 0, even if it may not act yet; null if that node is not known.</summary>
    public string? Best { get; init; }

    /// <summary>Whether the nodes may just be starting, so that the reason needs no warning yet.</summary>
    public bool IsOrdinary { get; init; }

    public static LossVerdict Act(RepairStep.InDirectory step, RepairPlan? plan) =>
        new($"{step.Node.Name} {RecoveryAdvice.Describe(step)}") { Step = step, Plan = plan, Best = step.Node.Name };

    public static LossVerdict Wait(DesiredState desired, string obstacle) =>
        new($"the cluster {desired.Lost} cannot be {(desired.StartsEmpty ? "abandoned" : "recovered")} yet: {obstacle}");
}
