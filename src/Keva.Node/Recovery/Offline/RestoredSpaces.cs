using System.Text;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Node.Placement.Counters;
using Keva.Node.Recovery.Restores;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Offline;

/// <summary>
/// Writes the spaces of a backup into the directory of a restored node. That node is the only member of each space. A space whose keys are
/// left out, or are not in the backup, waits for its keys, so that nobody takes them for deleted.
/// </summary>
internal sealed class RestoredSpaces : IDisposable
{
    private readonly INodeFiles files;
    private readonly (EntryId Entry, long Revision, ClusterConfiguration Configuration) start;
    private readonly (byte[] Prefix, GroupId Group, bool IsWaiting)[] spaces;

    // A backup has its keys in order, so only one checkpoint is open at a time.
    private int current;
    private (ICheckpointStore Store, CheckpointBuilder Checkpoint)? open;

    /// <param name="files">The files of the restored node.</param>
    /// <param name="listed">The spaces of the backup, in order.</param>
    /// <param name="without">The keys that are left out.</param>
    /// <param name="start">Where each space's log and revisions begin, and its members.</param>
    /// <param name="lastGroup">The spaces get the group numbers after this one.</param>
    public RestoredSpaces(
        INodeFiles files,
        IReadOnlyList<BackupSpace> listed,
        PrefixFilter without,
        (EntryId, long, ClusterConfiguration) start,
        uint lastGroup)
    {
        this.files = files;
        this.start = start;
        spaces = [.. listed.Select((space, i) =>
        {
            var prefix = Encoding.UTF8.GetBytes(space.Prefix);
            return (prefix, new GroupId(lastGroup + (uint)i + 1), without.Contains(prefix) || space.IsMissing);
        })];
    }

    /// <summary>The groups that get a checkpoint.</summary>
    public IEnumerable<GroupId> Groups => spaces.Where(space => !space.IsWaiting).Select(space => space.Group);

    public IEnumerable<string> Waiting => spaces.Where(space => space.IsWaiting).Select(space => Encoding.UTF8.GetString(space.Prefix));

    /// <summary>Writes the records that belong to spaces, and returns the others.</summary>
    public async Task<List<KeyValueRecord>> TakeAsync(List<KeyValueRecord> records)
    {
        var outside = new List<KeyValueRecord>();
        var inside = new List<KeyValueRecord>();
        foreach (var record in records)
        {
            while (current < spaces.Length && !IsInCurrent(record) && record.KeySpan.SequenceCompareTo(spaces[current].Prefix) > 0)
            {
                await FinishCurrentAsync(inside);
            }

            (current < spaces.Length && IsInCurrent(record) ? inside : outside).Add(record);
        }

        if (inside.Count > 0)
        {
            await AddAsync(inside);
        }

        return outside;
    }

    /// <summary>Completes all checkpoints. Returns the table of spaces, as records of the main Raft group.</summary>
    public async Task<List<KeyValueRecord>> FinishAsync()
    {
        while (current < spaces.Length)
        {
            await FinishCurrentAsync([]);
        }

        var members = ClusterConfigurationCodec.Encode(start.Configuration);
        return spaces.Length == 0 ? [] :
        [
            .. spaces.Where(space => space.IsWaiting)
                .Select(space => RecordOf(
                    SystemKeys.Refill(space.Prefix), new SpaceRefill(space.Group.Value, Node: 0, Origin: null).Encode())),
            RecordOf(SystemKeys.Spaces.ToArray(), GroupCounter.Encode(spaces[^1].Group.Value)),
            .. spaces.Select(space => RecordOf(
                SystemKeys.Space(space.Prefix),
                new Space(space.Prefix, space.Group.Value, new SpaceStart(0, 0, start.Revision), members, members) { HasMoved = true }
                    .Encode())),
        ];
    }

    public void Dispose()
    {
        open?.Checkpoint.Dispose();
        open?.Store.Dispose();
        open = null;
    }

    private KeyValueRecord RecordOf(byte[] key, byte[] value) =>
        KeyValueRecord.Create(new RecordView(key, value, start.Revision, start.Revision, version: 1));

    private bool IsInCurrent(KeyValueRecord record) => record.KeySpan.StartsWith(spaces[current].Prefix);

    private async Task AddAsync(List<KeyValueRecord> records)
    {
        if (spaces[current].IsWaiting)
        {
            return;
        }

        if (open is null)
        {
            var store = files.OpenCheckpoints(spaces[current].Group);
            try
            {
                open = (store, await CheckpointBuilder.BeginAsync(store));
            }
            catch
            {
                store.Dispose();
                throw;
            }
        }

        await open.Value.Checkpoint.AddAsync(records);
    }

    private async Task FinishCurrentAsync(List<KeyValueRecord> last)
    {
        await AddAsync(last);
        last.Clear();
        if (open is var (_, checkpoint))
        {
            await checkpoint.InstallAsync(start.Entry, start.Revision, start.Configuration);
        }

        Dispose();
        current++;
    }
}
