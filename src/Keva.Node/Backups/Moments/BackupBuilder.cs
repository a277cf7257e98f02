using System.Globalization;
using Keva.Journal;
using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Transfer;
using Keva.Node.Base.Text;
using Keva.Store.Backups;

namespace Keva.Node.Backups.Moments;

/// <summary>
/// Builds an ordinary backup of a moment, from an earlier backup and its changes. No node runs the changes, so nothing expires meanwhile.
/// </summary>
/// <param name="progress">Called often, with a function that describes the progress.</param>
internal sealed class BackupBuilder(IBackupDisk disk, RestorePoint point, Action<Func<string>> progress) : IDisposable
{
    private readonly LeftOutPrefixes leftOut = new(point.Backup.Without);
    private readonly BackupRecordWriter writer = new();

    /// <summary>Only the keys with this prefix go into the result.</summary>
    public ReadOnlyMemory<byte> Prefix { get; init; }

    /// <summary>How many keys of users the result has.</summary>
    public long Keys => writer.Keys;

    public long Bytes => writer.Bytes;

    /// <summary>Unless this returns, the target is no whole backup.</summary>
    /// <exception cref="BackupException">The earlier backup is damaged.</exception>
    /// <exception cref="IOException">Another file cannot be read or written.</exception>
    public async Task<BackupDescription> BuildAsync(Stream target, CancellationToken cancellation)
    {
        try
        {
            using var sorter = new ChangeSorter();
            var description = ReadChanges(sorter, cancellation);
            progress(() => $"sorting {CountText.Of(sorter.Count, "change")}");
            sorter.Sort(cancellation);
            writer.Begin(target, description);
            await MergeAsync(new ChangeMerge(sorter), cancellation);
            writer.End();
            return description;
        }
        catch (StorageException exception)
        {
            throw new IOException(
                "the changes cannot be sorted. The directory for temporary files needs room for twice their size; TMPDIR names another one"
                + $" ({exception.Message.Trim()})",
                exception);
        }
    }

    public void Dispose() => writer.Dispose();

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private BackupDescription ReadChanges(ChangeSorter sorter, CancellationToken cancellation)
    {
        var description = new ReplayedDescription(point);
        using var chain = new ChainReader(disk, point.Cluster, point.Backup);
        while (chain.Frames < point.Frames)
        {
            cancellation.ThrowIfCancellationRequested();
            var frame = chain.Read() ?? throw new IOException($"the files have changed meanwhile: {chain.Damage ?? "one is gone"}");
            var changes = frame.Span;
            while (Change.TryRead(ref changes, out var change))
            {
                description.Add(change);
                if (IsNeeded(change))
                {
                    sorter.Add(change);
                }
            }

            progress(() => Text($"reading changes: {100 * chain.Frames / point.Frames} %"));
        }

        return description.Build();
    }

    private bool IsNeeded(in Change change)
    {
        var isInTime = change.Revision > point.Backup.Moment.Revision && change.Revision <= point.Moment.Revision;
        return change.IsOfKey
            ? (isInTime || change.Kind == ChangeKind.Renewed) && change.Key.StartsWith(Prefix.Span)
            : isInTime && change.Kind == ChangeKind.RangeDeleted;
    }

    private async Task MergeAsync(ChangeMerge merge, CancellationToken cancellation)
    {
        await using var file = disk.OpenRead(point.Backup.File);
        using var backup = new BackupReader(file, point.Backup.File);
        if ((await backup.BeginAsync(cancellation)).Revision != point.Backup.Moment.Revision)
        {
            throw new IOException($"{point.Backup.File} has changed meanwhile");
        }

        while (await backup.ReadAsync(cancellation) is { } earlier)
        {
            foreach (var stored in earlier)
            {
                while (merge.HasKeyBefore(stored.Key))
                {
                    AddNew(merge, cancellation);
                }

                var record = stored;
                if (merge.TryUpdate(ref record))
                {
                    Add(record);
                }
            }
        }

        while (merge.HasMore)
        {
            AddNew(merge, cancellation);
        }
    }

    private void AddNew(ChangeMerge merge, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (merge.TryTakeNew(out var record))
        {
            Add(record);
        }
    }

    private void Add(BackupRecord record)
    {
        if (!record.Key.StartsWith(Prefix.Span) || leftOut.Contains(record.Key))
        {
            return;
        }

        var hasFilledFrame = writer.Add(record);
        if (hasFilledFrame)
        {
            progress(() => $"writing: {CountText.Of(Keys, "key")}");
        }
    }
}
