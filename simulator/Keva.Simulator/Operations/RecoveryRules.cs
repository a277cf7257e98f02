using System.Text;
using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Node.Gateway;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Unattended;
using Keva.Node.Security;
using Keva.Simulator.Backups;
using Keva.Simulator.Losses;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Operations;

/// <summary>Notes what each pod has after a loss, and checks that the recovery takes the best of it.</summary>
internal sealed class RecoveryRules(SimulatedCluster cluster, OperatorTerminal terminal, IReadOnlyList<KeyLedger> keys)
{
    private readonly List<(KeyLedger Key, string Node, string Place, int Version)> copies = [];
    private readonly HashSet<string> knowersOfToken = new(StringComparer.Ordinal);
    private readonly List<ReplicasModel> survivors = [];
    private readonly List<BackupDescription> backups = [];
    private (string Hash, long Revision)? token;
    private string lost = "";
    private uint lastGroup;
    private string? successor;
    private string? source;
    private bool isOrdered;

    public void OnTokenReplaced(string hash, long revision) => token = (hash, revision);

    /// <param name="pods">The wanted pods. All are stopped.</param>
    public void OnLoss(string lostCluster, SpaceTable table, IEnumerable<SupervisedNode> pods)
    {
        lost = lostCluster;
        lastGroup = table.All.Select(space => space.Group).DefaultIfEmpty().Max();
        foreach (var pod in pods)
        {
            NoteBackups(pod);
            NoteNewestBackup(pod);
            if (pod.Machine.HasData)
            {
                NoteReplicas(pod.Machine);
            }
        }
    }

    /// <param name="namedSource">The only node whose data and backups the operator allows; null for all nodes.</param>
    public void OnOrder(string? namedSource)
    {
        isOrdered = true;
        source = namedSource;
    }

    public void CheckRefusal(string warning) => Require(
        !new LeftSources(survivors, backups).CanBeCombined(), "a recovery refuses only sources that cannot be combined", $"{warning}");

    public void CheckServingClusters()
    {
        foreach (var process in cluster.Running.Where(process => process.IsReady && process.Views.Current.ClusterId != lost))
        {
            var id = process.Views.Current.ClusterId;
            Require(isOrdered, "no new cluster serves without an order", $"{process} serves {id} in place of {lost}");
            successor ??= id;
            Require(id == successor, "a recovery acts once", $"{process} serves {id}, after {successor} has served");
        }
    }

    public void CheckReplacedGroups()
    {
        // Only a group that replaces another one begins without an entry of group 0.
        var replaced = cluster.Running.SelectMany(process => process.Spaces.Table.All)
            .FirstOrDefault(space => space.Group > lastGroup && space.Start.Index == 0);
        Require(isOrdered || replaced is null, "each loss needs an order of its own", $"{replaced?.Name} was replaced unasked");
    }

    public void Check(KeyLedger key, ReadOutcome read)
    {
        var version = read.Found ? KeyLedger.VersionOf(read.Value.Span) : 0;
        Require(!key.WasRefused(version), "a refused write never takes effect", $"{key.Key} has version {version}");
        foreach (var copy in copies.Where(copy => copy.Key == key && IsAllowed(copy.Node)))
        {
            Require(
                key.IsAtLeast(read, copy.Version),
                "each group gets the newest state that any source had",
                $"{key.Key} has version {version}, but {copy.Node} had version {copy.Version} in {copy.Place}");
        }
    }

    public void CheckToken(ReadOutcome read)
    {
        if (token is { } replacement && knowersOfToken.Any(IsAllowed))
        {
            var record = new ListedKey { Key = SystemKeys.Token("admin"u8), Value = read.Value };
            Require(AccessToken.Read(record)?.Hash == replacement.Hash, "a revoked token stays revoked", $"admin has its former secret");
        }
    }

    private bool IsAllowed(string node) => source is null || node == source;

    private void NoteBackups(SupervisedNode pod)
    {
        var disk = pod.Volumes.Backups;
        var catalog = terminal.Run("reading backups", () => BackupCatalog.ReadAsync(disk, CancellationToken.None));
        var files = catalog.Clusters.FirstOrDefault(one => one.Id == lost);
        if (files is null || disk.IsDamaged)
        {
            return;
        }

        foreach (var partial in files.Backups.Where(backup => !backup.IsComplete))
        {
            NotePartialBackup(pod, partial);
        }

        if (!files.Backups.Any(backup => backup.IsComplete))
        {
            return;
        }

        var revision = new MomentFinder(disk, files, static _ => { }).ListSpans().Max(span => span.To.Revision);
        copies.AddRange(keys.Select(key => (key, pod.Machine.Name, "its backups", key.AcknowledgedAt(revision))));
        if (revision >= token?.Revision)
        {
            knowersOfToken.Add(pod.Machine.Name);
        }
    }

    private void NoteNewestBackup(SupervisedNode pod)
    {
        var survey = new BackupSurvey([pod.Volumes.Backups], long.MaxValue, static () => new MemoryStream());
        var findings = terminal.Run("building a backup", () => survey.RunAsync([lost], CancellationToken.None));
        if (findings.Newest is { } state)
        {
            backups.Add(state.Description);
        }
    }

    // The file's content says which keys it has, so the rule needs no layout.
    private void NotePartialBackup(SupervisedNode pod, StoredBackup partial)
    {
        var content = BackupContent.Read(pod.Volumes.Backups.OpenRead(partial.File));
        foreach (var key in keys)
        {
            if (content.Keys.GetValueOrDefault(key.Key) is { } saved)
            {
                copies.Add((key, pod.Machine.Name, partial.File, KeyLedger.VersionOf(Encoding.Latin1.GetBytes(saved.Value))));
            }
        }
    }

    private void NoteReplicas(SimulatedMachine machine)
    {
        using var node = terminal.Run("reading a survivor", () => StoppedNode.OpenAsync(new SimulatedDirectory(cluster, machine)));
        survivors.Add(node.DescribeReplicas());
        foreach (var (group, state) in node.States)
        {
            // A group does not serve the keys that it is still receiving.
            var layout = state.Spaces.StoredLayout;
            var own = keys.Where(key => layout is null ? state.TryGet(key.Bytes, out _) : layout.OwnerOf(key.Bytes) == group);
            copies.AddRange(own.Select(key => (key, machine.Name, $"its replica of '{group}'", key.AcknowledgedIn(state, group))));
            if (group.Length == 0 && state.Revision >= token?.Revision)
            {
                knowersOfToken.Add(machine.Name);
            }
        }
    }
}
