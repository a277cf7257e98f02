using Keva.Node.Base.Text;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if the node's changes no longer reach its backup directory.</summary>
internal sealed class StoppedChangesRule : IWarningRule
{
    public string Code => "changes_stopped";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        if (measurements.Backup is not { Changes: { Problem: { } problem } changes } backup)
        {
            return null;
        }

        var last = changes.AgeSeconds is { } age ? $" The last saved change is {AgeText.Format(age)} old." : "";
        return new Finding(
            $"Changes are not saved to {backup.Directory}: {problem}.{last}",
            "All Raft groups must serve, and the directory must have room and keep up with the writes. "
            + "The node continues by itself, with a new backup if it has missed changes.");
    }
}
