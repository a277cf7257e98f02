using Keva.Node.Base.Text;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if the node's scheduled backups fail or are late.</summary>
internal sealed class FailingBackupRule : IWarningRule
{
    public string Code => "backup_failing";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        if (measurements.Backup is not { Problem: { } problem } backup)
        {
            return null;
        }

        var last = backup.AgeSeconds is { } age ? $"The last good backup is {AgeText.Format(age)} old" : "The node knows no good backup";
        return new Finding(
            $"Backups to {backup.Directory} fail: {problem}. {last}.",
            "Check that the directory exists, has free space, and lets the node's user write. All Raft groups must serve. "
            + "The node keeps its older backups, and retries by itself.");
    }
}
