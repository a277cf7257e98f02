using Keva.Raft.Messages;

namespace Keva.Node.Health;

/// <summary>Tells people why a node neither votes nor serves, and what to do.</summary>
/// <param name="Name">The name in JSON, in metrics and on disk.</param>
/// <param name="Problem">Continues a sentence that begins with the node's name.</param>
internal sealed record Quarantine(QuarantineReason Reason, string Name, string Problem)
{
    private const string Replace = "start it with an empty directory and --join";

    public static IReadOnlyList<Quarantine> All { get; } =
    [
        new(QuarantineReason.OldDirectory, "old_directory", "has an old directory, which lacks writes that the node has acknowledged"),
        new(QuarantineReason.HistoryDiffers, "history_differs", "has committed writes that the leader lacks: their histories differ"),
        new(QuarantineReason.StateDiffers, "state_differs", "has other data than the majority at the same log entry"),
    ];

    /// <summary>What the node says about itself.</summary>
    public string Explanation => $"this node neither votes nor serves, because it {Problem}. To do: {StepFor("this node")}";

    public static Quarantine For(QuarantineReason reason) => All.First(one => one.Reason == reason);

    public static Quarantine? Named(string? name) => All.FirstOrDefault(one => one.Name == name);

    /// <summary>Reads the file of a verdict. A repair gives the cluster a new id, and so ends the quarantine.</summary>
    public static Quarantine? InFile(string text, string clusterId) => All.FirstOrDefault(one => one.ToFile(clusterId) == text);

    public string ToFile(string clusterId) => $"{Name} in cluster {clusterId}\n";

    public Advice AdviceFor(string node) =>
        Reason == QuarantineReason.OldDirectory ? Advice.Step(StepFor(node)) : Advice.Warning(StepFor(node));

    public string StepFor(string node) => Reason == QuarantineReason.OldDirectory
        ? $"stop {node}, move its directory away, and {Replace}"
        : $"keep the directory of {node}, which may have the only copy of some writes: stop the node, "
            + $"save its keys (keva backup FILE --working-directory DIRECTORY), move its directory away, and {Replace}";
}
