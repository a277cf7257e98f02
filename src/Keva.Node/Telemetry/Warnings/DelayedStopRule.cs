namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if a supervisor has been waiting for this node's stop permit for a while.</summary>
internal sealed class DelayedStopRule : IWarningRule
{
    // Waiting for the restart of another member is normal.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly ConditionTimer condition = new();

    public string Code => "stop_delayed";

    public Finding? Evaluate(NodeMeasurements measurements) =>
        condition.Update(measurements.StopWaitReason is not null, measurements.Now) >= Timeout
            ? new Finding(
                $"This node waits to stop: {measurements.StopWaitReason?.TrimEnd('.')}.",
                "The node gets its permit once the cluster can spare it. Do not kill the node.")
            : null;
}
