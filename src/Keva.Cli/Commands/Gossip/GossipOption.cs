using System.CommandLine;

namespace Keva.Cli.Commands.Gossip;

/// <summary>
/// Creates options that can be written with one dash, as in the <c>serf</c> CLI, or with two dashes, as in all other commands of Keva.
/// </summary>
internal static class GossipOption
{
    public static Option<T> Create<T>(string name, string description) => new("--" + name, "-" + name) { Description = description };

    /// <summary>Creates the option <c>-tag key=expression</c>, which may be repeated.</summary>
    public static Option<string[]> Tags()
    {
        var option = Create<string[]>("tag", "only members whose tag matches the regular expression, as in -tag role=web; may be repeated");
        option.Validators.Add(result =>
        {
            foreach (var token in result.Tokens.Where(token => token.Value.IndexOf('=', StringComparison.Ordinal) <= 0))
            {
                result.AddError($"-tag must be a name, '=' and a regular expression, not '{token.Value}'");
            }
        });
        return option;
    }
}
