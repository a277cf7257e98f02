namespace Keva.Node.Telemetry.Warnings;

/// <summary>Detects one kind of problem. The node evaluates each rule once a second. A rule may keep state between evaluations.</summary>
internal interface IWarningRule
{
    /// <summary>The stable name of the warning.</summary>
    string Code { get; }

    /// <summary>Returns the problem that exists now; null if there is none.</summary>
    Finding? Evaluate(NodeMeasurements measurements);
}

/// <summary>Measures how long a condition has held without a break.</summary>
internal sealed class ConditionTimer
{
    private TimeSpan? since;

    /// <summary>Returns how long the condition has held; zero if it does not hold.</summary>
    public TimeSpan Update(bool holds, TimeSpan now)
    {
        since = holds ? since ?? now : null;
        return since is { } start ? now - start : TimeSpan.Zero;
    }
}
