namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if the desired state cannot be read or reached.</summary>
internal sealed class DesiredStateRule : IWarningRule
{
    public string Code => "desired_state";

    public Finding? Evaluate(NodeMeasurements measurements) => measurements.DesiredState;
}

/// <summary>Warns for a day if this node has founded a cluster beside backups with keys. Perhaps all nodes have lost their data.</summary>
internal sealed class FormerBackupsRule : IWarningRule
{
    private static readonly TimeSpan Duration = TimeSpan.FromDays(1);

    private readonly ConditionTimer condition = new();

    public string Code => "former_backups";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var former = measurements.FormerCluster;
        var elapsed = condition.Update(former is not null, measurements.Now);
        if (former is not null && elapsed < Duration)
        {
            return new Finding(
                $"This cluster was formed without keys, but the backup directory has keys of the cluster {former}.",
                "If the nodes have lost their data, stop the applications, and restore that cluster (keva backup list). "
                + "Otherwise, this warning ends after a day, or with a restart.");
        }

        return null;
    }
}
