using System.Globalization;
using System.Text;
using Keva.Cli.Outputs;
using Keva.Node.Backups.Files;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Recovery.Offline;
using Keva.Raft;

namespace Keva.Cli.Commands.Cluster;

/// <summary>
/// Formats what <c>keva cluster recover</c> prints before and after the recovery. The text output and the JSON output contain the same
/// facts.
/// </summary>
/// <param name="directory">The node's working directory.</param>
/// <param name="survivor">The state of the node before the recovery.</param>
/// <param name="newCluster">The id of the new cluster; <c>ClusterId.None</c> if nothing was changed.</param>
/// <param name="backup">The backup with the keys of the node's spaces; null if there is none.</param>
internal sealed class RecoveryReport(string directory, Survivor survivor, ClusterId newCluster, string? backup)
{
    private bool IsRecovered => !newCluster.IsNone;

    private string Warning => survivor.IsOnlyVoter
        ? "This node is the only voter, so its cluster needs no recovery: start it."
        : "Do this only when a majority is lost for good. "
            + "If the other nodes still make a majority, they go on without this one, as another cluster.";

    public RecoveryOutput ToOutput() => new(
        Recovered: IsRecovered,
        WorkingDirectory: directory,
        Node: new SurvivorOutput(survivor.Node.ToString(), survivor.Name, RoleOf(survivor.Node)),
        Cluster: survivor.Cluster.ToString(),
        NewCluster: IsRecovered ? newCluster.ToString() : null,
        Members: survivor.Configuration.Members.Select(member =>
            new FormerMemberOutput(member.Id.ToString(), member.Name, RoleOf(member.Id), member.PeerAddress, member.HttpAddress)),
        Term: survivor.Term.Value,
        FirstIndex: survivor.LastEntry.Index > survivor.LogStart.Index ? survivor.LogStart.Index.Value + 1 : null,
        LastIndex: survivor.LastEntry.Index.Value,
        LastTerm: survivor.LastEntry.Term.Value,
        CheckpointIndex: survivor.Checkpoint.Index.Value,
        CheckpointKeys: survivor.CheckpointKeys,
        EntriesBehindCheckpoint: survivor.EntriesBehindCheckpoint,
        Spaces: survivor.Spaces.Select(space => new SurvivingSpaceOutput(
            space.Prefix, space.Group, space.Replica?.LastEntry.Term.Value, space.Replica?.LastEntry.Index.Value, space.Replica?.Keys)),
        SpacesBackup: backup,
        MayBeLost: PossibleLosses(),
        Warning: IsRecovered ? null : Warning);

    public string ToText()
    {
        var text = new StringBuilder();
        if (IsRecovered)
        {
            AppendNextSteps(text);
            return text.ToString();
        }

        AppendSummary(text);
        text.AppendLine();
        text.AppendLine("The recovery makes this node a cluster of one, with a new id and with all data in its log.");
        AppendLosses(text);
        text.AppendLine("Of several survivors take the one with the highest last term and, among those, the highest last index. This one:");
        text.AppendLine(CultureInfo.InvariantCulture, $"    last term {survivor.LastEntry.Term}, last index {survivor.LastEntry.Index}");
        if (survivor.Spaces.Count > 0)
        {
            text.AppendLine("The new cluster keeps the spaces, whichever survivor you take. The others bring their replicas along.");
        }

        text.Append(Warning);
        return text.ToString();
    }

    /// <summary>The risks that the operator must weigh.</summary>
    private IEnumerable<string> PossibleLosses()
    {
        yield return "Writes that the other nodes acknowledged and that never reached this node's log are lost. "
            + "This node does not know how many.";
        if (survivor.EntriesBehindCheckpoint > 0)
        {
            yield return string.Create(
                CultureInfo.InvariantCulture,
                $"All entries in this node's log count as committed. Of the last {survivor.EntriesBehindCheckpoint} it is not "
                + $"known whether they were: a write that failed or was never answered may take effect.");
        }

        if (survivor.Role == SurvivorRole.Learner)
        {
            yield return "This node is a learner: no write ever waited for it, so it may be far behind. Prefer a voter, if one is left.";
        }
        else if (survivor.Role == SurvivorRole.None)
        {
            yield return "This node was removed from the cluster, so it has no data from after its removal. "
                + "Prefer a member, if one is left.";
        }
    }

    private void AppendLosses(StringBuilder text)
    {
        foreach (var loss in PossibleLosses())
        {
            text.Append("- ").AppendLine(loss);
        }
    }

    private void AppendSummary(StringBuilder text)
    {
        text.AppendLine(CultureInfo.InvariantCulture, $"directory   {directory}");
        text.AppendLine(CultureInfo.InvariantCulture, $"node        {survivor.Name} ({survivor.Node}), {RoleOf(survivor.Node)}");
        text.AppendLine(CultureInfo.InvariantCulture, $"cluster     {survivor.Cluster}");
        var width = survivor.Configuration.Members.Select(member => member.Name.Length).DefaultIfEmpty(0).Max();
        var label = "members";
        foreach (var member in survivor.Configuration.Members.OrderBy(member => member.Name, StringComparer.Ordinal))
        {
            text.AppendLine(
                CultureInfo.InvariantCulture,
                $"{label,-11} {member.Name.PadRight(width)} ({member.Id}), {RoleOf(member.Id)}, nodes at {member.PeerAddress}, "
                + $"users at {member.HttpAddress}");
            label = "";
        }

        text.AppendLine(CultureInfo.InvariantCulture, $"term        {survivor.Term}");
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"log         {DescribeEntries()}, the last of term {survivor.LastEntry.Term}");
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"checkpoint  up to entry {survivor.Checkpoint.Index}, {CountText.Of(survivor.CheckpointKeys, "key")}");
        AppendSpaces(text);
    }

    private void AppendSpaces(StringBuilder text)
    {
        var width = survivor.Spaces.Select(space => space.Prefix.Length).DefaultIfEmpty(0).Max();
        var label = "spaces";
        foreach (var space in survivor.Spaces)
        {
            var replica = space.Replica is { } found
                ? string.Create(
                    CultureInfo.InvariantCulture,
                    $"group {space.Group}, last term {found.LastEntry.Term}, last index {found.LastEntry.Index}, ")
                + CountText.Of(found.Keys, "key")
                : "no replica on this node";
            text.AppendLine(CultureInfo.InvariantCulture, $"{label,-11} {space.Prefix.PadRight(width)} {replica}");
            label = "";
        }
    }

    private string DescribeEntries() => survivor.LastEntry.Index > survivor.LogStart.Index
        ? $"entries {survivor.LogStart.Index.Next()} to {survivor.LastEntry.Index}"
        : $"no entry behind {survivor.LogStart.Index}";

    private void AppendNextSteps(StringBuilder text)
    {
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"'{survivor.Name}' belonged to the cluster {survivor.Cluster} and is now the cluster {newCluster}, alone, "
            + $"with its log up to entry {survivor.LastEntry.Index} of term {survivor.LastEntry.Term}.");
        AppendLosses(text);
        text.AppendLine("Start it as always, with its keva.toml or with its addresses:");
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"    keva start --config-file FILE --node-identity {survivor.Name} --working-directory {Quoted(directory)}");
        if (survivor.Configuration.Find(survivor.Node) is { } self)
        {
            text.AppendLine(
                $"    keva start --node-identity {survivor.Name} --working-directory {Quoted(directory)} --keva-address "
                + $"{self.PeerAddress} --user-address {self.HttpAddress}");
        }

        if (survivor.Spaces.Count == 0)
        {
            text.Append(
                "Start all other nodes with empty directories and --join: "
                + "with their present data they belong to the old cluster, and this node refuses them.");
            return;
        }

        text.AppendLine("Keep the directories of the other survivors: they have replicas of spaces. Stop each survivor, and prepare it:");
        text.AppendLine(
            CultureInfo.InvariantCulture, $"    keva cluster recover --working-directory DIRECTORY --into {newCluster} --yes");
        text.AppendLine("Start these survivors with --join, and new nodes with empty directories and --join.");
        text.AppendLine("When all survivors have joined, rebuild the spaces that have lost their majority:");
        text.Append("    keva space rebuild");
        if (survivor.Spaces.Any(space => BackupSpace.IsPartName(space.Prefix)))
        {
            text.AppendLine().Append("That includes the parts. Keys that were moving stay closed until all spaces and parts serve.");
        }

        if (backup is not null)
        {
            text.AppendLine().Append(CultureInfo.InvariantCulture, $"The former data of this node is in {Quoted(backup)}.");
        }
    }

    private string RoleOf(NodeId id)
    {
        var configuration = survivor.Configuration;
        if (configuration.Find(id) is null)
        {
            return "no member";
        }

        return configuration.IsVoter(id) ? "voter" : "learner";
    }

    // Quotes the path, so that a shell reads it as one word.
    private static string Quoted(string path) =>
        path.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '-' or '_')
            ? path
            : $"'{path.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
