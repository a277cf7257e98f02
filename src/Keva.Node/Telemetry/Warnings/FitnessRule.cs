namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if a member has measured a fault that its peers do not have. Every node warns: the member may be unable to.</summary>
internal sealed class FitnessRule : IWarningRule
{
    public string Code => "member_unfit";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var unfit = measurements.View.Members.Where(member => member.Fitness.Fault is not null).ToArray();
        return unfit.Length == 0
            ? null
            : new Finding(
                $"{string.Join("; ", unfit.Select(member => $"{member.Name} {member.Fitness.Fault}"))}.",
                "Leaders move to healthy nodes by themselves. "
                + $"To do: {string.Join("; ", unfit.Select(member => member.Fitness.RemedyFor(member.Name)))}.");
    }
}
