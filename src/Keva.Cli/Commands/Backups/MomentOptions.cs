using System.CommandLine;
using Keva.Node.Recovery.Moments;

namespace Keva.Cli.Commands.Backups;

/// <summary>The options that choose a moment in a backup directory.</summary>
internal sealed class MomentOptions
{
    public Option<RestoreTarget?> Until { get; } = new("--until")
    {
        HelpName = "moment",
        Description = "latest, a revision, an age such as 10m, or a time such as '2027-01-05 14:03' (local, unless UTC or +01:00 follows)",
        Arity = ArgumentArity.ExactlyOne,
        CustomParser = given =>
        {
            try
            {
                return RestoreTarget.Parse(given.Tokens[^1].Value, TimeProvider.System.GetUtcNow(), TimeZoneInfo.Local);
            }
            catch (FormatException exception)
            {
                given.AddError($"--until '{Terminal.OneLine(given.Tokens[^1].Value)}': {exception.Message}");
                return null;
            }
        },
    };

    public Option<string?> Cluster { get; } = ClusterOption();

    public static Option<string?> ClusterOption() => new("--cluster")
    {
        HelpName = "id",
        Description = "whose files to use, if the directory has the keys of several clusters",
    };

    public static Argument<string> DirectoryArgument() => new("directory") { Description = "a backup directory, or a copy of one" };
}
