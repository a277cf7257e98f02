using System.Security.Cryptography;
using System.Text;

namespace Keva.Cli.Commands.Setup;

/// <summary>
/// The text of keva.service. A release ships a template, in which %l stands for the machine's name. A node's unit may differ from its
/// template only in comments, in the node's name, and in <c>--join</c>.
/// </summary>
internal static class UnitFile
{
    private const string Identity = "--node-identity";
    private const string MachineName = "%l";

    // The fingerprint of 1.0.0's template. A server that got a later program by hand has this unit, but no longer the template.
    private const string Release1_0 = "f1fe746a1658c47a07c647f255c00407e35bf28e2ad2df7616b57fff191af2fb";

    /// <param name="template">A release's keva.service.</param>
    /// <param name="node">The node's name.</param>
    /// <param name="join">The value of <c>--join</c>; empty for a founding node.</param>
    public static string ForNode(string template, string node, string join) =>
        string.Join('\n', template.Split('\n').Where(line => node == MachineName || !line.StartsWith("# %l", StringComparison.Ordinal)))
            .Replace(OptionsFor(MachineName, ""), OptionsFor(MachineName, join), StringComparison.Ordinal)
            .Replace(MachineName, node, StringComparison.Ordinal);

    /// <summary>Returns the unit that the template gives for the node of the installed unit.</summary>
    public static string Renew(string installed, string template)
    {
        var (node, join) = NodeOf(installed);
        return ForNode(template, node, join);
    }

    /// <summary>
    /// Returns the names of the directives in which the unit differs from the most similar template. The result is empty if nobody has
    /// edited the unit. It has no values, because these may be secrets.
    /// </summary>
    public static string[] FindEdits(string installed, IEnumerable<string> templates)
    {
        var (node, join) = NodeOf(installed);
        string[] own = [.. DirectivesOf(installed).Select(line => line == $"Description=Keva node {node}"
            ? $"Description=Keva node {MachineName}"
            : line.Replace(OptionsFor(node, join), OptionsFor(MachineName, ""), StringComparison.Ordinal))];
        return FingerprintOf(own) == Release1_0
            ? []
            : templates.Select(template => Differences(own, DirectivesOf(template))).MinBy(names => names.Length)!;
    }

    private static string[] Differences(string[] one, string[] other) =>
    [
        .. one.Except(other, StringComparer.Ordinal).Concat(other.Except(one, StringComparer.Ordinal))
            .Select(line => line.Split('=')[0].TrimEnd())
            .Distinct(StringComparer.Ordinal),
    ];

    private static (string Node, string Join) NodeOf(string unit)
    {
        var command = Array.Find(DirectivesOf(unit), line => line.StartsWith("ExecStart=", StringComparison.Ordinal)) ?? "";
        return command.Split(' ').SkipWhile(word => word != Identity).ToArray() switch
        {
            [_, var node, "--join", var join, ..] => (node, join),
            [_, var node, ..] => (node, ""),
            _ => (MachineName, ""),
        };
    }

    private static string OptionsFor(string node, string join) => join is [] ? $"{Identity} {node}" : $"{Identity} {node} --join {join}";

    private static string[] DirectivesOf(string unit) =>
        [.. unit.Split('\n', StringSplitOptions.TrimEntries).Where(line => line is [not ('#' or ';'), ..])];

    private static string FingerprintOf(string[] directives) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', directives))));
}
