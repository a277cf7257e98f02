using System.Globalization;
using Keva.Api;
using Keva.Cli.Commands.Gossip;
using Keva.Cli.Printing;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Spreading;

/// <summary>Describes the layout and the progress of a move.</summary>
internal static class SpreadText
{
    private const int BarWidth = 24;

    public static string Format(SpreadModel spread)
    {
        string[][] rules = [.. spread.Rules.Select(rule => new[] { NameOf(rule.Prefix), HomeOf(rule, spread.Parts) })];
        var where = spread.Move is null ? "are in" : "are on their way to";
        string[] leaderless = [.. spread.Groups.Where(group => group is { Leader: null, Name.Length: > 0 }).Select(group => group.Name)];
        string[] sections =
        [
            rules.Length == 0 ? $"all keys {where} the main group" : Columns.Align([["prefix", "home"], .. rules]),
            MoveOf(spread),
            leaderless.Length == 0 ? "" : $"without a leader: {Terminal.OneLine(string.Join(", ", leaderless))}; see keva cluster status",
            spread.Parts == 0 || spread.Nodes is null or [] ? "" : Columns.Align(
            [
                ["node", "parts", "leads", "spread keys", "size"],
                .. spread.Nodes.Select(node => (string[])[node.Name, Number(node.Parts), Number(node.Leads), .. SizesOf(node)]),
            ]),
        ];
        return string.Join("\n\n", sections.Where(section => section.Length > 0));
    }

    /// <summary>The number and the size of the spread keys on a node, as two cells of a table.</summary>
    public static string[] SizesOf(SpreadNodeModel? node) =>
        node is { Keys: { } keys, Bytes: { } bytes } ? [Number(keys), SizeText.Short(bytes)] : ["-", "-"];

    public static string Describe(MoveModel move) =>
        ProgressOf(move) + (move.Obstacle is { } obstacle ? $"; waiting: {Terminal.OneLine(obstacle)}" : "");

    public static string BarOf(MoveModel move)
    {
        var filled = PercentOf(move) * BarWidth / 100;
        return $"[{new string('#', filled)}{new string('.', BarWidth - filled)}] {ProgressOf(move)}";
    }

    public static string NameOf(string prefix) => prefix.Length == 0 ? "(all keys)" : Terminal.OneLine(prefix);

    public static string Number(long number) => number.ToString("n0", CultureInfo.InvariantCulture);

    public static string Count(long number, string noun) => CountText.Grouped(number, noun);

    private static string MoveOf(SpreadModel spread) => spread switch
    {
        { Move: null } => "no keys are moving",
        { Nodes: null, Move: { KeysToMove: 0, Obstacle: null } } => "keys are moving; a token with the right 'observe' sees how many",
        _ => $"moving: {Describe(spread.Move)}",
    };

    private static string ProgressOf(MoveModel move) =>
        $"{Number(move.KeysMoved)} of about {Count(Math.Max(move.KeysMoved, move.KeysToMove), "key")} ({Number(PercentOf(move))} %)";

    // The total is an estimate, so a move in progress never shows 100 %.
    private static int PercentOf(MoveModel move) => (int)Math.Clamp(100 * move.KeysMoved / Math.Max(1, move.KeysToMove), 0, 99);

    private static string HomeOf(SpreadRuleModel rule, int parts) => rule.Home switch
    {
        SpreadRuleModel.InParts => $"spread over {Count(parts, "part")}"
            + (rule.Together is { } delimiter ? $", together up to '{Terminal.OneLine(delimiter)}'" : ""),
        SpreadRuleModel.InSpace => "a space",
        "main" => "the main group",
        var other => other,
    };
}
