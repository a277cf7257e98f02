using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Keva.Cli.Commands.ImportExport;
using Keva.Client;
using Keva.Node.Backups.Changes;

namespace Keva.Cli.Commands.Backups;

/// <summary>
/// The writes that make a prefix what it was, and the keys as they are now. Both come from one listing, and each write names the revision
/// that the listing saw. So the restore overwrites no value that it has not saved. Temporary files hold both, however many keys there are.
/// </summary>
internal sealed class ReplacementPlan(KeySelection selection, TimeProvider clock) : IDisposable
{
    // A list rounds times to live, and the clocks of this machine and of the nodes differ.
    private const long DeadlineToleranceMilliseconds = 5000;

    private const int MaxNamedKeys = 10;

    // What a time to live counts towards a quota, and towards the store's limit.
    private const int BytesPerDeadline = 48;

    private readonly FileStream writes = BackupFile.CreateTemporary();

    /// <summary>
    /// The order of the writes. In a full store, a transaction's deletions make no room for its sets, and a full disk takes only
    /// deletions. So each stage has its own transactions.
    /// </summary>
    private enum Stage
    {
        Delete,
        SetWithoutGrowth,
        Grow,
    }

    /// <summary>The keys as they are now, in the format of <c>keva export</c>. Only complete once the comparison has ended.</summary>
    public FileStream Present { get; } = BackupFile.CreateTemporary();

    /// <summary>How many keys get an earlier value, or return.</summary>
    public long Changed { get; private set; }

    public long Deleted { get; private set; }

    public long Unchanged { get; private set; }

    /// <summary>How many keys do not return, because they have expired since.</summary>
    public long Expired { get; private set; }

    /// <summary>How many of the changed keys live longer than they were to. They may have been renewed, so they must stay.</summary>
    public long Outlived { get; private set; }

    public List<string> FirstChanged { get; } = [];

    public List<string> FirstDeleted { get; } = [];

    public bool ChangesQueues { get; private set; }

    /// <summary>How many keys stay as they are, because they belong to a session, or because the backup leaves them out.</summary>
    public long Spared { get; private set; }

    public long Count => Changed + Deleted;

    /// <summary>Whether the backup or the cluster has any of the selected keys.</summary>
    public bool HasFoundKeys => Count + Unchanged + Expired + Spared > 0;

    /// <exception cref="IOException">The backup is damaged, or a temporary file cannot be written.</exception>
    /// <exception cref="KevaException">The cluster cannot list the keys.</exception>
    public async Task CompareAsync(OpenBackup backup, KevaClient cluster, CancellationToken cancellation)
    {
        var leftOut = new LeftOutPrefixes(backup.Description.Without ?? []);
        using var progress = new ProgressLine();
        using var plan = new BinaryWriter(writes, Encoding.UTF8, leaveOpen: true);
        await using var earlier = backup.ReadAsync(selection, cancellation).GetAsyncEnumerator(cancellation);
        var hasEarlier = await earlier.MoveNextAsync();
        await foreach (var present in ListAsync(cluster, cancellation))
        {
            var name = present.Bytes ?? Encoding.UTF8.GetBytes(present.Key);
            for (; hasEarlier && NameOf(earlier.Current).SequenceCompareTo(name) < 0; hasEarlier = await earlier.MoveNextAsync())
            {
                Plan(plan, earlier.Current, present: null);
            }

            BackupKey? match = hasEarlier && NameOf(earlier.Current).SequenceEqual(name) ? earlier.Current : null;
            hasEarlier = match is null ? hasEarlier : await earlier.MoveNextAsync();
            if (present.IsOfSession || leftOut.Contains(name))
            {
                Spared++;
            }
            else
            {
                Plan(plan, match, present);
            }

            progress.Print(() => string.Create(CultureInfo.InvariantCulture, $"comparing: {Count + Unchanged} keys"));
        }

        for (; hasEarlier; hasEarlier = await earlier.MoveNextAsync())
        {
            Plan(plan, earlier.Current, present: null);
        }
    }

    /// <summary>The writes in stages, of which only the last needs room. Finish each stage before you read the next one.</summary>
    public IEnumerable<IEnumerable<ImportedEntry>> ReadStages() => Enum.GetValues<Stage>().Select(ReadWrites);

    public void Dispose()
    {
        writes.Dispose();
        Present.Dispose();
    }

    private static byte[] NameOf(BackupKey key) => key.Entry.Bytes ?? Encoding.UTF8.GetBytes(key.Entry.Key);

    private static Stage StageOf(BackupKey? wanted, KevaKey? present)
    {
        if (wanted is not { } earlier)
        {
            return Stage.Delete;
        }

        if (present is null)
        {
            return Stage.Grow;
        }

        var presentDeadlineBytes = present.TimeToLive is null ? 0 : BytesPerDeadline;
        var earlierDeadlineBytes = earlier.EndsAt == 0 ? 0 : BytesPerDeadline;
        var wantedBytes = earlier.Entry.Value.Length + (earlier.HasExpired ? presentDeadlineBytes : earlierDeadlineBytes);
        return wantedBytes > present.Value.Length + presentDeadlineBytes ? Stage.Grow : Stage.SetWithoutGrowth;
    }

    /// <summary>The writes, each with the time to live that is left now. If the earlier one is over, a key keeps its present one.</summary>
    private IEnumerable<ImportedEntry> ReadWrites(Stage wanted)
    {
        writes.Position = 0;
        using var plan = new BinaryReader(writes, Encoding.UTF8, leaveOpen: true);
        for (var left = Count; left > 0; left--)
        {
            var (key, value) = (plan.ReadBytes(plan.ReadInt32()), plan.ReadBytes(plan.ReadInt32()));
            var (revision, earlier, present) = (plan.ReadInt64(), plan.ReadInt64(), plan.ReadInt64());
            var stage = (Stage)plan.ReadByte();
            if (stage != wanted)
            {
                continue;
            }

            var now = clock.GetUtcNow().ToUnixTimeMilliseconds();
            var endsAt = earlier == 0 || earlier > now || revision == 0 ? earlier : present;
            var timeLeft = endsAt - now;
            var timeToLive = endsAt == 0 ? null : string.Create(CultureInfo.InvariantCulture, $"{timeLeft}ms");
            yield return ImportedEntry.Create(key, value, timeToLive) with
            {
                ExpectedRevision = revision,
                IsDeletion = stage == Stage.Delete || (endsAt != 0 && timeLeft <= 0),
            };
        }
    }

    private async IAsyncEnumerable<KevaKey> ListAsync(KevaClient cluster, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var range = new KevaRange { Prefix = selection.Prefix, WithValues = true };
        range = selection.IsOneKey ? range with { Limit = 1 } : range;
        do
        {
            var page = await cluster.ListPageAsync(range, cancellation);
            var now = clock.GetUtcNow();
            var lines = new ExportLines();
            foreach (var key in page.Keys.Where(key => !selection.IsOneKey || key.Key == selection.Prefix))
            {
                if (!key.IsOfSession && key.TimeToLive != TimeSpan.Zero)
                {
                    lines.Add(key, now);
                }

                yield return key;
            }

            Present.Write(lines.Written);
            range = range.NextRange(page);
        }
        while (range.After is not null && !selection.IsOneKey);
    }

    private void Plan(BinaryWriter plan, BackupKey? earlier, KevaKey? present)
    {
        if (earlier is { } same && present is not null && IsAsItWas(same, present))
        {
            Unchanged++;
            return;
        }

        if (earlier is { } wanted && (present is not null || !wanted.HasExpired))
        {
            Changed++;
            Outlived += wanted.HasExpired ? 1 : 0;
            Note(FirstChanged, wanted.Entry.Key);
            Write(plan, NameOf(wanted), wanted, present);
        }
        else if (present is not null)
        {
            Deleted++;
            Note(FirstDeleted, present.Key);
            Write(plan, present.Bytes ?? Encoding.UTF8.GetBytes(present.Key), wanted: null, present);
        }
        else
        {
            Expired++;
        }
    }

    private void Note(List<string> first, string key)
    {
        first.AddRange(first.Count < MaxNamedKeys ? [key] : []);
        ChangesQueues |= key.StartsWith("queue/", StringComparison.Ordinal);
    }

    // A key that was renewed since keeps its later deadline.
    private bool IsAsItWas(BackupKey earlier, KevaKey present) =>
        present.Value.Span.SequenceEqual(earlier.Entry.Value) && (present.TimeToLive is null
            ? earlier.EndsAt == 0 || earlier.HasExpired
            : earlier.EndsAt != 0 && DeadlineOf(present) >= earlier.EndsAt - DeadlineToleranceMilliseconds);

    private long DeadlineOf(KevaKey? key) => (clock.GetUtcNow() + key?.TimeToLive)?.ToUnixTimeMilliseconds() ?? 0;

    private void Write(BinaryWriter plan, byte[] key, BackupKey? wanted, KevaKey? present)
    {
        foreach (var bytes in (ReadOnlySpan<byte[]>)[key, wanted?.Entry.Value ?? []])
        {
            plan.Write(bytes.Length);
            plan.Write(bytes);
        }

        plan.Write(present?.Revision ?? 0);
        plan.Write(wanted?.EndsAt ?? 0);
        plan.Write(DeadlineOf(present));
        plan.Write((byte)StageOf(wanted, present));
    }
}
