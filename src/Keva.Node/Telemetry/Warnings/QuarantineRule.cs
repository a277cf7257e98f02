namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if this node is in quarantine.</summary>
internal sealed class QuarantineRule : IWarningRule
{
    public string Code => "quarantined";

    public Finding? Evaluate(NodeMeasurements measurements) => measurements.View.Quarantine is { } quarantine
        ? new Finding(
            $"This node neither votes nor serves, because it {quarantine.Problem}.",
            $"To do: {quarantine.StepFor("this node")}.")
        : null;
}
