using Akka.Configuration;
using Keva.Node.Dispatch;

namespace Keva.Node.Hosting;

/// <summary>A setting for Akka.NET that has no effect.</summary>
/// <param name="Origin">Where the user set it.</param>
/// <param name="Setting">The path of the setting.</param>
/// <param name="Instead">A sentence that says what to use instead.</param>
internal sealed record IgnoredAkkaSetting(string Origin, string Setting, string Instead);

/// <summary>
/// Finds settings for Akka.NET that have no effect, because Keva either replaces the feature that they control or overrides their value.
/// Akka.NET does not warn about these settings.
/// </summary>
internal static class IgnoredAkkaSettings
{
    private const string Connections =
        "Nodes connect through keva_port, with the settings of transport and the certificates of [security].";
    private const string Downing = "The log decides which nodes are down; the time is cluster.down-after.";
    private const string Journal = "journal.plugin and journal.sql choose the storage of the log.";

    private static readonly (string Path, string Instead)[] Replaced =
    [
        ("akka.cluster.seed-nodes", "Nodes find each other through keva.toml or --join."),
        ("akka.cluster.downing-provider-class", Downing),
        ("akka.cluster.split-brain-resolver", Downing),
        ("akka.cluster.auto-down-unreachable-after", Downing),
        ("akka.remote.dot-netty", Connections),
        ("akka.remote.enabled-transports", Connections),
        ("akka.persistence.journal", Journal),
        ("akka.persistence.snapshot-store", Journal),
        ("akka.loggers", "Akka.NET writes to the log of the node; akka.loglevel sets the lowest level."),
    ];

    /// <param name="settings">The settings that users have given.</param>
    /// <param name="effective">The configuration of the running actor system.</param>
    /// <param name="isInApplication">Whether the actor system belongs to an application.</param>
    public static IEnumerable<IgnoredAkkaSetting> Find(AkkaSettings settings, Config effective, bool isInApplication)
    {
        var given = ConfigurationFactory.ParseString(settings.Hocon);
        foreach (var (path, origin) in settings.Given)
        {
            if (isInApplication && !IsEffective(path, given, effective))
            {
                yield return new IgnoredAkkaSetting(
                    origin.ToString(), path, "In an application, set it where the application configures Akka.NET (AddHocon).");
            }
            else if (!isInApplication && (IsReplaced(path) || !IsEffective(path, given, effective)))
            {
                yield return new IgnoredAkkaSetting(origin.ToString(), path, ReplacementFor(path) ?? "Keva needs its own value there.");
            }
        }
    }

    /// <summary>Whether Keva replaces the feature that the setting controls.</summary>
    public static bool IsReplaced(string path) => ReplacementFor(path) is not null;

    /// <summary>Says what replaces the setting; null if nothing does.</summary>
    public static string? ReplacementFor(string path) =>
        Replaced.FirstOrDefault(entry => path == entry.Path || path.StartsWith(entry.Path + ".", StringComparison.Ordinal)).Instead;

    private static bool IsEffective(string path, Config given, Config effective) =>
        string.Equals(given.GetValue(path)?.ToString(), effective.GetValue(path)?.ToString(), StringComparison.Ordinal);
}
