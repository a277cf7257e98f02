using Keva.Api;
using Keva.Node.Base.Text;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>Warns if keys should move between Raft groups, but cannot.</summary>
internal sealed class MoveRule : IWarningRule
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ConditionTimer condition = new();

    public string Code => "move_stalled";

    /// <summary>Why the layout does not settle; null if nothing is in its way.</summary>
    public static string? BlockedReason(Layout layout) => layout switch
    {
        { Slice.IsRestore: true } => "All keys wait for a restore. If it has broken off, repeat keva restore FILE --spread.",
        { IsInDoubt: true } =>
            "After a recovery, keys stay closed until all spaces and parts answer, so that the cluster learns where the keys are. "
            + "Go on with keva cluster repair.",
        { Obstacle.Length: > 0, IsSettled: false } => layout.Obstacle,
        _ => null,
    };

    // Every client may read warnings, and an obstacle can name a key. So only the status, which checks rights, shows the obstacle.
    public Finding? Evaluate(NodeMeasurements measurements) =>
        condition.Update(measurements.Layout is { } layout && BlockedReason(layout) is not null, measurements.Now) < Timeout
            ? null
            : new Finding("Keys are waiting to move between Raft groups, and cannot.", "See why with keva spread --status.");
}

/// <summary>Warns if the cluster has grown so much that its parts no longer divide keys and load evenly.</summary>
internal sealed class PartsRule : IWarningRule
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly ConditionTimer condition = new();

    public string Code => "few_parts";

    public Finding? Evaluate(NodeMeasurements measurements)
    {
        var parts = measurements.Layout?.Rules.Parts ?? 0;
        var nodes = measurements.View.Health.Members.Count;
        var replicas = measurements.Spaces.FirstOrDefault(space => SpreadModel.IsPart(space.Prefix))?.WantedReplicas;
        var isUneven = parts > 0 && PartCount.For(nodes, replicas ?? Space.DefaultReplicas, parts) > parts;
        return condition.Update(isUneven, measurements.Now) < Timeout
            ? null
            : new Finding(
                $"The cluster has {nodes} nodes and {CountText.Of(parts, "part")}, so some nodes hold far more keys than others.",
                "Repeat your keva spread command. It adds parts, and moves only the keys of the new parts.");
    }
}
