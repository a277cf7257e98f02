using System.Text;
using Keva.Node.Base;
using Keva.Node.Configuration.Hocon;
using Keva.Node.Telemetry.Warnings;

namespace Keva.Node.Hosting.Settings;

/// <summary>Finds the valid settings of which a node would warn on any machine.</summary>
internal static class SettingsWarnings
{
    // An election timeout longer than this is probably a mistake, because hardly anybody wants to wait so long for a new leader. Other
    // systems specify the timeout in milliseconds, so the user may have mixed up the units.
    public static readonly TimeSpan LongElectionTimeout = TimeSpan.FromMinutes(1);

    public static IEnumerable<string> Find(NodeSettings settings)
    {
        if (EvictPrefixRule.FindSuspect(settings.Store.EvictPrefixes.Select(Encoding.UTF8.GetBytes)) is { } finding)
        {
            yield return $"{finding.Text} {finding.Hint}";
        }

        if (settings.Raft.ElectionTimeout >= LongElectionTimeout)
        {
            yield return $"raft.election-timeout is {DurationFormat.Render(settings.Raft.ElectionTimeout)}: {NodeLog.LongElectionAdvice}";
        }

        if (BackupDirectoryCheck.FindRisk(settings) is { } risk)
        {
            yield return risk;
        }

        foreach (var (path, origin) in settings.Akka.Given)
        {
            if (IgnoredAkkaSettings.ReplacementFor(path) is { } instead)
            {
                yield return $"{origin}: {path} has no effect. {instead}";
            }
        }
    }
}
