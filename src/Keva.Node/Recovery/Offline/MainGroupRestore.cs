using System.Globalization;
using System.Text;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Placement.Counters;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Restores;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Rounds;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Offline;

/// <summary>
/// Makes a new cluster of a stopped node, if a backup is newer than all replicas of group 0. That group gets its keys and the tokens from
/// the backup, and its table of spaces from a survivor. So the spaces and parts continue as after a <see cref="ClusterRecovery"/>, and each
/// can get a source of its own. The node needs no data, and keeps the replicas that it has.
/// </summary>
/// <param name="backup">The backup, read up to the end of its description. It must have the table's groups and rules.</param>
internal sealed class MainGroupRestore(BackupReader backup, BackupDescription description, GroupTable table)
{
    /// <summary>Until the node has its new cluster id, nothing has changed. Afterwards, an interrupted run must be repeated.</summary>
    /// <param name="self">The node, with its addresses.</param>
    /// <param name="cluster">The new cluster's id, one that no cluster ever had.</param>
    /// <exception cref="IOException">The backup is damaged, or the directory cannot be written.</exception>
    public async Task RunAsync(IStoppedDirectory directory, RaftMember self, ClusterId cluster, DateTimeOffset now)
    {
        using var journal = directory.OpenJournal();
        var log = await journal.ReadAsync(GroupId.Zero);
        directory.KeepOldFiles(log);
        var seen = log.HardState.Term;
        var saved = new EntryId(new LogIndex(description.Main!.Index), new Term(description.Main.Term));
        var start = new EntryId(saved.Index.Next(), (seen > saved.Term ? seen : saved.Term).Next());
        var configuration = ClusterConfiguration.OfVoters([self], Math.Max(table.CommandVersion, CommandVersions.Floor));
        var revision = RestoredRevision.After(Math.Max(table.Revision, description.Revision), now);

        using var checkpoints = directory.OpenCheckpoints(GroupId.Zero);
        using var state = await CheckpointBuilder.BeginAsync(checkpoints);
        var stored = LayoutCodec.DecodeRecord(table.Layout)?.Layout;
        var layout = stored ?? Layout.FromSpaces(table.Spaces.Select(space => Encoding.UTF8.GetString(space.Prefix)));
        while (await backup.ReadAsync(CancellationToken.None) is { } records)
        {
            await state.AddAsync(OwnRecordsOf(records, layout));
        }

        var system = SystemRecords(saved, stored, revision, now);
        await state.AddAsync([.. system.Select(one => KeyValueRecord.Create(new RecordView(one.Key, one.Value, revision, revision, 1)))]);
        if (!directory.Identity.IsFormed)
        {
            // Only a node of some cluster can found a successor.
            directory.JoinNewCluster(ulong.Parse(description.ClusterId, NumberStyles.HexNumber, CultureInfo.InvariantCulture));
        }

        directory.FoundNewCluster(cluster.Value, ClusterConfigurationCodec.Encode(configuration));
        await state.InstallAsync(start, revision, configuration);
        await journal.WriteAsync(new JournalWrite(
            GroupId.Zero, Sequence: 1, new HardState(start.Term, NodeId.None), new LogReset(start, configuration), Entries: null));
    }

    private static List<KeyValueRecord> OwnRecordsOf(BackupRecords records, Layout layout)
    {
        var own = new List<KeyValueRecord>();
        foreach (var record in records)
        {
            if (layout.OwnerOf(record.Key) == RaftGroup.MainName)
            {
                own.Add(record.ToState());
            }
        }

        return own;
    }

    /// <summary>The same jumps and doubts as in <see cref="ClusterRecovery.PrepareState"/>.</summary>
    private IEnumerable<(byte[] Key, byte[] Value)> SystemRecords(EntryId saved, Layout? layout, long revision, DateTimeOffset now)
    {
        var former = table.FormerClusters.Union([description.ClusterId], StringComparer.Ordinal);
        var lastGroup = description.Groups.Select(group => group.Group).DefaultIfEmpty().Max();
        yield return (SystemKeys.RecoveredFrom.ToArray(), RecoveryOrigin.Encode(saved));
        yield return (SystemKeys.FormerClusters.ToArray(), FormerClusters.Encode(former));
        yield return (SystemKeys.Spaces.ToArray(), GroupCounter.Encode(GroupCounter.AfterLoss(lastGroup, now)));
        foreach (var space in table.Spaces)
        {
            yield return (SystemKeys.Space(space.Prefix), space.Record);
        }

        if (layout is not null)
        {
            yield return (SystemKeys.Layout.ToArray(), LayoutCodec.Encode(RaftGroup.MainName, layout.InDoubt()));
        }

        yield return (SystemKeys.Rounds.ToArray(), RoundCodec.Encode(new RoundCounter(revision, RecoveredAt: revision)));
    }
}
