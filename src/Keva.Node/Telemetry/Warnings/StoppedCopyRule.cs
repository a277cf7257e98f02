using Keva.Node.Base.Text;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if a follower's copy of the backups is too old, or if the follower reports a failure.</summary>
internal sealed class StoppedCopyRule : IWarningRule
{
    public string Code => "copy_stopped";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        List<string> problems = [];
        foreach (var follower in measurements.Backup?.Followers ?? [])
        {
            if (follower.Problem is not null)
            {
                var state = follower.AgeSeconds is { } age ? $"is {AgeText.Format(age)} old" : "is missing";
                problems.Add($"The copy on {follower.Name} {state}: {follower.Problem}.");
            }
        }

        if (problems.Count == 0)
        {
            return null;
        }

        return new Finding(
            string.Join(' ', problems),
            "Read the log of keva backup follow on that machine. If that follower is gone for good, run keva backup retire NAME.");
    }
}
