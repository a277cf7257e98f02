using Keva.Api;
using Keva.Cli.Commands.Gossip;
using Keva.Cli.Printing;
using Keva.Node.Base.Text;
using static Keva.Cli.Commands.Spreading.SpreadText;

namespace Keva.Cli.Commands.Spreading;

/// <summary>Describes a plan, so that a person can decide whether to carry it out.</summary>
internal static class SpreadPlanText
{
    private const string Costs = "Transactions over several parts, prefix deletes and keys of sessions keep working.\n"
        + "But they get slower, need the main group, and gain nothing from further nodes.\n"
        + "etcd's clients lose access to spread keys. 'keva unspread' brings the keys back.";

    public static string FormatSpread(SpreadPlanModel plan, string prefix) => Join(
        $"{KeysOf(prefix)} will be spread over {Count(plan.Parts, "part")} with {Count(plan.Replicas, "replica")} each.\n"
        + AmountOf(plan),
        plan.LargeStem is { } stem
            ? $"Most of these keys begin with '{Terminal.OneLine(stem)}', so they stay in one part. Spread that prefix itself instead."
            : "",
        "Each further node adds room. Write throughput rises if there are hundreds of concurrent callers.\n" + Costs,
        KeptOf(plan),
        CountingOf(plan),
        NodesOf(plan),
        FailuresOf(plan));

    public static string FormatUnspread(SpreadPlanModel plan, string prefix) => Join(
        $"{KeysOf(prefix)} will return to the main group.\n{AmountOf(plan)}",
        "etcd's clients will work on these keys again.\nEvery node will hold a copy of these keys.",
        NodesOf(plan),
        FailuresOf(plan));

    /// <summary>Empty if the plan keeps nothing.</summary>
    public static string KeptOf(SpreadPlanModel plan) => plan.Kept.Count == 0
        ? ""
        : "These prefixes stay in the main group, where everything works as fast as before:\n" + Columns.Align(
        [
            ["prefix", "keys", "size", "reason"],
            .. plan.Kept.Select(kept => new[] { NameOf(kept.Prefix), Number(kept.Keys), SizeText.Short(kept.Bytes), ReasonOf(kept) }),
        ]);

    public static string ReasonOf(KeptPrefixModel kept) => kept.Reason switch
    {
        "asked" => "you asked for it with --keep",
        "versions" => "these keys have versions (keva kv versions)",
        "leases" => "Akka.NET keeps its leases here",
        "etcd" => "etcdctl or Kubernetes uses this key",
        "sessions" => "a program ties these keys to sessions",
        "prefix_deletes" => "a program deletes these keys by prefix",
        "transactions" => "a program uses several of these keys in one transaction",
        var other => other,
    };

    private static string Join(params string[] sections) => string.Join("\n\n", sections.Where(section => section.Length > 0));

    private static string KeysOf(string prefix) =>
        prefix.Length == 0 ? "The keys outside spaces" : $"The keys that begin with '{Terminal.OneLine(prefix)}'";

    private static string AmountOf(SpreadPlanModel plan) =>
        $"About {Count(plan.KeysToMove, "key")} ({SizeText.Short(plan.BytesToMove)}) will move.\n"
        + "The cluster keeps serving meanwhile, and the keys keep their revisions and deadlines.";

    private static string CountingOf(SpreadPlanModel plan) =>
        $"The nodes have counted for {TimeOf(plan.CountedSeconds)} how programs use the keys. "
        + "If a program runs less often, name its prefix with --keep."
        + (plan.Uncounted.Count == 0 ? "" : $"\nThe plan lacks the counts of {string.Join(", ", plan.Uncounted)}.");

    private static string TimeOf(long seconds) => seconds switch
    {
        < 2 * TimeSpan.SecondsPerMinute => Count(seconds, "second"),
        < 2 * TimeSpan.SecondsPerHour => Count(seconds / TimeSpan.SecondsPerMinute, "minute"),
        < 2 * TimeSpan.SecondsPerDay => Count(seconds / TimeSpan.SecondsPerHour, "hour"),
        _ => Count(seconds / TimeSpan.SecondsPerDay, "day"),
    };

    private static string NodesOf(SpreadPlanModel plan) => plan.Nodes.Count == 0 ? "" : Columns.Align(
    [
        ["node", "now", "afterwards", "limit"],
        .. plan.Nodes.Select(node => new[]
        {
            node.Name,
            SizeText.Short(node.BytesBefore),
            SizeText.Short(node.BytesAfter),
            node.MaxBytes is { } limit ? SizeText.Short(limit) : "-",
        }),
    ]);

    private static string FailuresOf(SpreadPlanModel plan)
    {
        var before = plan.FailuresSurvivedBefore;
        var after = plan.FailuresSurvivedAfter;
        if (Math.Min(before, after) < 0)
        {
            return "Some keys are not available now: see keva cluster status.";
        }

        return before == after
            ? $"All keys stay available with {Count(after, "failed node")}, as they do now."
            : $"All keys stay available with {Count(after, "failed node")}, instead of {Number(before)} now."
                + (after < before && plan.Replicas == 3 ? " With --replicas 5, they stay available with 2." : "");
    }
}
