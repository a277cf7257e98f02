using System.Runtime.CompilerServices;
using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Transfer;
using Keva.Store.Backups;

namespace Keva.Node.Backups.Moments;

internal enum PastChange
{
    Set,
    Deleted,
    Expired,
}

/// <summary>What happened to a key at one revision.</summary>
/// <param name="Moment">The change's revision, and the first time at which the files have the change.</param>
/// <param name="IsFromBackup">
/// Whether only a backup shows the change, so that the change may be much older than the time. A deletion then has the backup's revision.
/// </param>
internal sealed record PastValue(PastChange Kind, Moment Moment, byte[] Value, bool IsFromBackup)
{
    /// <summary>The <see cref="MarkedTime"/> that selects this value in a restore.</summary>
    public DateTimeOffset Time { get; init; } = MarkedTime.Of(Moment.Time, Moment.Revision);

    /// <summary>
    /// The backup that has the value, if no time selects the value. A restore to a time lacks the keys whose changes are not saved.
    /// </summary>
    public string? OnlyIn { get; init; }
}

/// <summary>Finds the values that a key had, in all backups and changes of a cluster.</summary>
/// <param name="onFrame">Called for each frame that was read, with its size. It may throw to stop the search.</param>
internal sealed class KeyPast(IBackupDisk disk, ClusterFiles cluster, byte[] key, Action<int> onFrame)
{
    private readonly List<(PastChange Kind, long Revision, byte[] Value)> pending = [];
    private readonly List<string> warnings = [];
    private long known = -1;
    private long? presentRevision;

    /// <summary>The files that could not be read to their end.</summary>
    public IReadOnlyList<string> Warnings => warnings;

    /// <summary>Returns the values as it finds them, oldest first. Of one revision, only the last value counts.</summary>
    public async IAsyncEnumerable<PastValue> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        // Of each chain, one backup's changes are read to their end. Its later backups count only if these changes have not reached them.
        Dictionary<string, long> reached = new(StringComparer.Ordinal);
        foreach (var backup in cluster.Backups.Where(backup => backup.IsComplete))
        {
            var chain = backup.Description.Chain?.Id ?? backup.File;
            if (reached.GetValueOrDefault(chain, -1) > backup.Moment.Revision || IsLeftOut(backup.Description.Without))
            {
                continue;
            }

            // Another node's chain has shown everything up to this chain's next backup.
            if (HasKnownSuccessor(backup))
            {
                continue;
            }

            var lacksChanges = IsLeftOut(backup.Without);
            if (backup.Moment.Revision > known && await ReadBackupAsync(backup, cancellation) is { } stored)
            {
                yield return lacksChanges ? stored with { OnlyIn = backup.File } : stored;
            }

            if (lacksChanges)
            {
                continue;
            }

            using var changes = new ChainReader(disk, cluster, backup);
            pending.Clear();
            while (changes.Read() is { } frame)
            {
                onFrame(frame.Length);
                foreach (var value in Follow(frame.Span))
                {
                    yield return value;
                }

                reached[chain] = MomentRecord.In(frame.Span)?.Revision ?? reached.GetValueOrDefault(chain);
            }

            if (changes is { Damage: { } damage, Frames: > 0 })
            {
                warnings.Add(damage);
            }
        }
    }

    private static PastChange? KindOf(ChangeKind kind) => kind switch
    {
        ChangeKind.Set => PastChange.Set,
        ChangeKind.Deleted => PastChange.Deleted,
        ChangeKind.Expired => PastChange.Expired,
        _ => null,
    };

    private bool IsLeftOut(IEnumerable<string>? prefixes) => new LeftOutPrefixes(prefixes ?? []).Contains(key);

    private bool HasKnownSuccessor(StoredBackup backup) =>
        backup.Description.Chain is { } link
        && cluster.Backups.Any(other => other is { IsComplete: true, Description.Chain: { } later }
            && later.Id == link.Id
            && later.File > link.File
            && other.Moment.Revision <= known);

    private async Task<PastValue?> ReadBackupAsync(StoredBackup backup, CancellationToken cancellation)
    {
        var found = new PastValue(PastChange.Deleted, backup.Moment, [], IsFromBackup: true);
        try
        {
            await using var file = disk.OpenRead(backup.File);
            using var reader = new BackupReader(file, backup.File);
            await reader.BeginAsync(cancellation);
            while (await reader.ReadAsync(cancellation) is { } records)
            {
                foreach (var record in records)
                {
                    if (record.Key.SequenceEqual(key))
                    {
                        // The time keeps the backup's mark, because the files have no state at the value's own revision.
                        var moment = backup.Moment with { Revision = record.ModRevision };
                        found = found with { Kind = PastChange.Set, Moment = moment, Value = record.Value.ToArray() };
                    }
                }

                onFrame(0);
            }
        }
        catch (IOException exception)
        {
            warnings.Add(exception.Message);
            return null;
        }

        known = backup.Moment.Revision;
        return IsNews(found) ? found : null;
    }

    /// <summary>A change counts only once a moment includes it, because changes of different groups are not in order before.</summary>
    private List<PastValue> Follow(ReadOnlySpan<byte> frame)
    {
        List<PastValue> found = [];
        while (Change.TryRead(ref frame, out var change))
        {
            if (change.Revision <= known)
            {
                continue;
            }

            if (KindOf(change.Kind) is { } kind && change.Key.SequenceEqual(key))
            {
                pending.Add((kind, change.Revision, change.Value.ToArray()));
            }
            else if (change.Kind == ChangeKind.RangeDeleted && DeletedRange.From(change)!.Contains(key))
            {
                pending.Add((PastChange.Deleted, change.Revision, []));
            }
            else if (change.Kind == ChangeKind.Moment)
            {
                found.AddRange(Release(new Moment(change.Revision, DateTimeOffset.FromUnixTimeMilliseconds(change.EndsAt))));
            }
        }

        return found;
    }

    private PastValue[] Release(Moment moment)
    {
        PastValue[] due =
        [
            .. pending.Where(change => change.Revision <= moment.Revision)
                .GroupBy(change => change.Revision).OrderBy(revision => revision.Key).Select(revision => revision.Last())
                .Select(change => new PastValue(change.Kind, moment with { Revision = change.Revision }, change.Value, IsFromBackup: false))
                .Where(IsNews),
        ];
        pending.RemoveAll(change => change.Revision <= moment.Revision);
        known = moment.Revision;
        return due;
    }

    /// <summary>Records the value as the key's present one. Returns whether it differs from the one before.</summary>
    private bool IsNews(PastValue value)
    {
        var before = presentRevision;
        presentRevision = value.Kind == PastChange.Set ? value.Moment.Revision : null;
        return presentRevision != before;
    }
}
