using System.Collections.ObjectModel;
using System.Globalization;
using Keva.Api;

namespace Keva.Cli.Commands.Gossip;

/// <summary>The messages of <c>keva keys</c>, which are worded like those of <c>serf keys</c>.</summary>
internal sealed class KeyringText(string operation)
{
    public string Beginning => operation switch
    {
        "install" => "==> Installing key on all members...",
        "use" => "==> Changing primary key on all members...",
        "remove" => "==> Removing key on all members...",
        _ => "==> Asking all members for installed keys...",
    };

    /// <summary>The error message that <c>serf keys</c> would print; null if all nodes reported success.</summary>
    public static string? ProblemOf(KeyringModel result)
    {
        if (result.Failures.Count > 0)
        {
            return $"{result.Failures.Count}/{result.Nodes} nodes reported failure";
        }

        return result.Answers == result.Nodes ? null : $"{result.Answers}/{result.Nodes} nodes reported success";
    }

    public string Success(KeyringModel result) => operation switch
    {
        "install" => "==> Successfully installed key!",
        "use" => "==> Successfully changed primary key!",
        "remove" => "==> Successfully removed key!",
        _ => $"==> Keys gathered, listing cluster keys...\n\n{List(result)}",
    };

    public string Failure(KeyringModel result)
    {
        var nodes = Columns.Align([.. result.Failures
            .OrderBy(failure => failure.Key, StringComparer.Ordinal)
            .Select(failure => new[] { "failed:", failure.Key, failure.Value })]);
        var what = operation switch
        {
            "install" => "Error installing key",
            "use" => "Error changing primary key",
            "remove" => "Error removing key",
            _ => "Failed to gather member keys",
        };
        return $"{(nodes.Length > 0 ? nodes + "\n" : "")}\n{what}: {ProblemOf(result)}";
    }

    private static string List(KeyringModel result) => Columns.Align([.. (result.Keys ?? ReadOnlyDictionary<string, int>.Empty)
        .OrderBy(key => key.Key, StringComparer.Ordinal)
        .Select(key => new[] { key.Key, string.Create(CultureInfo.InvariantCulture, $"[{key.Value}/{result.Nodes}]") })]);
}
