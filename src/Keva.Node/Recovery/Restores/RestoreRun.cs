using System.Globalization;
using Keva.Node.Backups.Files;
using Keva.Node.Base;
using Keva.Node.Gateway;
using Keva.Node.Placement.Counters;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Restores;

/// <summary>
/// Fills the groups of an empty cluster from a backup. All keys are closed until the last record has arrived, so no client takes a key for
/// deleted. If the run breaks off, the keys stay closed, and a new run with the same backup finishes the work.
/// </summary>
/// <param name="transact">Runs a transaction in the group with the given name.</param>
/// <param name="readLayout">Reads the layout linearizably; null if that fails.</param>
/// <param name="clock">Gives the time of day, and paces the retries.</param>
internal sealed class RestoreRun(Func<string, Transaction, Task<WriteOutcome>> transact, Func<Task<Layout?>> readLayout, TimeProvider clock)
{
    public static readonly KevaFailure HasKeys = new(
        KevaError.PreconditionFailed, "The cluster has keys. Only an empty cluster can be filled from a backup, so nothing was restored.");

    private const int PageBytes = 256 << 10;

    // More than a page needs for the lengths, revisions and deadline of one record.
    private const int RecordOverhead = 64;

    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(1);

    private static readonly KevaFailure LayoutChanged = new(
        KevaError.ChangeUnderWay, "The layout of the cluster changed during the restore, or cannot be read. Restore the backup again.");

    /// <summary>Why an unfinished restore cannot continue with this backup; null if it can. The keys of two backups must not mix.</summary>
    public static KevaFailure? ValidateResume(Layout closed, BackupDescription backup) => closed.Obstacle == DescribeRestore(backup)
        ? null
        : new KevaFailure(KevaError.ChangeUnderWay, $"{closed.Obstacle} For another backup, start another empty cluster.");

    /// <param name="layout">The current layout. It is settled, or has the slice of an unfinished restore.</param>
    /// <param name="backup">The backup, read up to the end of its description.</param>
    /// <param name="description">The description of the backup.</param>
    /// <param name="cancellation">Cancelled if the client is gone.</param>
    /// <exception cref="IOException">The backup is incomplete or damaged.</exception>
    public async Task<KevaFailure?> RunAsync(
        Layout layout, BackupReader backup, BackupDescription description, CancellationToken cancellation)
    {
        var isResumed = layout.Slice is { IsRestore: true };
        if (!isResumed)
        {
            var closing = layout.Closing(Slice.ForRestore) with { Obstacle = DescribeRestore(description) };
            await SendAsync(RaftGroup.MainName, new LayoutChange.Replace(layout.Number, closing));
        }

        if (await readLayout() is not { Slice.IsRestore: true } closed)
        {
            return LayoutChanged;
        }

        var tokens = new List<KeyValueRecord>();
        var pages = new Pages(this, closed, RestoredRevision.After(description.Revision, clock.GetUtcNow(), description.TakenAt));
        var failure = ValidateResume(closed, description) ?? (isResumed ? null : await CloseAllAsync(closed));
        while (failure is null && await backup.ReadAsync(cancellation) is { } records)
        {
            foreach (var record in LiveRecordsOf(records, tokens))
            {
                failure ??= await pages.AddAsync(record);
            }
        }

        return failure ?? await pages.FinishAsync() ?? await WriteTokensAsync(tokens) ?? await OpenAsync(closed);
    }

    private static string DescribeRestore(BackupDescription backup) => string.Create(
        CultureInfo.InvariantCulture,
        $"The backup of {backup.Time:yyyy-MM-dd HH:mm:ss} UTC with revision {backup.Revision} is being restored. "
        + $"If the restore has broken off, repeat it: keva restore FILE --spread.");

    private static IEnumerable<string> GroupsOf(Layout layout) => layout.Groups.Union([""], StringComparer.Ordinal);

    private static bool IsTransient(KevaFailure? failure) =>
        failure?.Error is KevaError.NoLeader or KevaError.NotReady or KevaError.Joining or KevaError.Busy or KevaError.OutcomeUnknown;

    private static KevaFailure? FailureOf(WriteOutcome outcome) =>
        outcome.Error ?? (outcome.Transaction is { Refusal: not TransactionRefusal.None } ? LayoutChanged : null);

    /// <summary>Closes the keys in every group. If a client has written a key just before, opens the keys again.</summary>
    private async Task<KevaFailure?> CloseAllAsync(Layout closed)
    {
        var surveys = await Task.WhenAll(GroupsOf(closed).Select(group =>
            SendAsync(group, new LayoutChange.Survey(group, closed, KeyInterval.UserKeys, MaxKeys: 1, MaxBytes: 1))));
        return surveys.Any(survey => survey.Transaction is { Steps.Count: > 0 })
            ? await OpenAsync(closed) ?? HasKeys
            : surveys.Select(FailureOf).FirstOrDefault(failure => failure is not null);
    }

    private async Task<KevaFailure?> OpenAsync(Layout closed)
    {
        var open = closed with { Number = closed.Number + 1, Slice = null, Obstacle = "" };
        var outcome = await SendAsync(RaftGroup.MainName, new LayoutChange.Replace(closed.Number, open));

        // The change is refused if an earlier attempt has succeeded.
        if (FailureOf(outcome) is { } failure && await readLayout() is null or { Slice.IsRestore: true })
        {
            return failure;
        }

        // This only saves time: the leader of a group that misses the change adopts the layout from its node's table.
        await Task.WhenAll(open.Groups.Select(group => transact(group, new LayoutChange.Adopt(group, open).ToTransaction())));
        return null;
    }

    private List<KeyValueRecord> LiveRecordsOf(BackupRecords records, List<KeyValueRecord> tokens)
    {
        var now = clock.GetUtcNow().ToUnixTimeMilliseconds();
        var keys = new List<KeyValueRecord>();
        foreach (var record in records)
        {
            if (record.TimeToLiveAt(now) is not null)
            {
                (SystemKeys.IsToken(record.Key) ? tokens : keys).Add(record.ToState());
            }
        }

        return keys;
    }

    /// <summary>Writes backwards, because the first record makes the cluster require tokens.</summary>
    private async Task<KevaFailure?> WriteTokensAsync(List<KeyValueRecord> tokens)
    {
        const int TokensAtOnce = 32;
        foreach (var batch in Enumerable.Reverse(tokens).Chunk(TokensAtOnce))
        {
            var now = clock.GetUtcNow().ToUnixTimeMilliseconds();
            var steps = batch.Select(token => TransactionStep.Set(token.Key, token.Value) with
            {
                TimeToLive = token.Lifetime.EndsAt == 0 ? 0 : Math.Max(1, token.Lifetime.EndsAt - now),
            });
            if (FailureOf(await SendAsync(RaftGroup.MainName, new Transaction([], [.. steps], []))) is { } failure)
            {
                return failure;
            }
        }

        return null;
    }

    private Task<WriteOutcome> SendAsync(string group, LayoutChange change) => SendAsync(group, change.ToTransaction());

    /// <summary>Retries through elections. Every transaction of a restore may be repeated.</summary>
    private Task<WriteOutcome> SendAsync(string group, Transaction transaction) =>
        Polling.UntilAsync(() => transact(group, transaction), outcome => !IsTransient(outcome.Error), TimeLimit, clock);

    /// <summary>Collects a page of records for each group, while the group's previous page is in flight.</summary>
    private sealed class Pages(RestoreRun run, Layout closed, long closedAt)
    {
        private readonly Dictionary<string, Page> pages =
            GroupsOf(closed).ToDictionary(group => group, group => new Page(group), StringComparer.Ordinal);

        public async ValueTask<KevaFailure?> AddAsync(KeyValueRecord record)
        {
            var page = pages[closed.OwnerOf(record.KeySpan)];
            var size = RecordOverhead + record.ContentSize;
            var failure = page.Records.Count > 0 && page.Bytes + size > PageBytes ? await FlushAsync(page) : null;
            page.Records.Add(record);
            page.Bytes += size;
            return failure;
        }

        /// <summary>Sends a page even to a group without keys, so that its revisions, too, continue above those of the backup.</summary>
        public async Task<KevaFailure?> FinishAsync() =>
            (await Task.WhenAll(pages.Values.Select(async page => await FlushAsync(page) ?? FailureOf(await page.Previous!))))
            .FirstOrDefault(failure => failure is not null);

        private async Task<KevaFailure?> FlushAsync(Page page)
        {
            if (page.Previous is not null && FailureOf(await page.Previous) is { } failure)
            {
                return failure;
            }

            page.Previous = run.SendAsync(page.Group, new LayoutChange.Install(page.Group, closed, closedAt, page.Records));
            page.Records = [];
            page.Bytes = 0;
            return null;
        }
    }

    private sealed class Page(string group)
    {
        public string Group => group;

        public List<KeyValueRecord> Records { get; set; } = [];

        public long Bytes { get; set; }

        public Task<WriteOutcome>? Previous { get; set; }
    }
}
