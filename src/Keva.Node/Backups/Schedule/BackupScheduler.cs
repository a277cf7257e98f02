using Keva.Api;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Copies;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Transfer;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;
using Keva.Node.Telemetry.Measuring;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Backups.Schedule;

/// <summary>What scheduled backups need from their node.</summary>
/// <param name="OpenAsync">Opens a snapshot of all Raft groups that serve.</param>
/// <param name="OpenDirectory">Each call returns the backup directory with a thread of its own.</param>
/// <param name="QueryJournalDisk">Measures the disk of the working directory. May block.</param>
/// <param name="LowDiskBytes">The setting <c>warnings.low-disk-bytes</c>.</param>
internal sealed record BackupPorts(
    Func<CancellationToken, Task<BackupOpening>> OpenAsync,
    BackupSlot Slot,
    Func<ClusterView> View,
    Func<BackupDirectory> OpenDirectory,
    Func<DiskUsage?> QueryJournalDisk,
    long LowDiskBytes)
{
    /// <summary>Null if the node cannot write changes.</summary>
    public ChangeSource? Changes { get; init; }

    /// <summary>Null if the node cannot read the store.</summary>
    public FollowerRegistry? Followers { get; init; }

    /// <summary>Says whether the backup directory is on the file system of the working directory. May block.</summary>
    public required Func<bool> SharesDisk { get; init; }

    public required Func<ulong> NewChainId { get; init; }
}

/// <summary>Writes the backups that a <see cref="BackupSchedule"/> asks for. A failure becomes a warning, and never ends a node.</summary>
internal sealed class BackupScheduler(BackupSettings settings, BackupPorts ports, TimeProvider clock, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FirstTickInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly BackupDirectory directory = ports.OpenDirectory();
    private readonly ChangeArchiver? changes = settings.Changes ? new(settings, ports, ports.Changes!, clock, logger) : null;
    private readonly CancellationTokenSource stopping = new();
    private readonly long startedAt = clock.GetTimestamp();
    private volatile BackupSchedule schedule = new(settings);
    private volatile bool sharesDisk;
    private Task running = Task.CompletedTask;
    private Task? stopped;

    public BackupStatusModel Status =>
        schedule.StatusAt(Now) with { Changes = changes?.Status, SharesDisk = sharesDisk, Followers = ports.Followers?.Current };

    /// <summary>The node's files, for followers. They get a thread of their own, so that they cannot delay a backup.</summary>
    public BackupFiles Files => LazyInitializer.EnsureInitialized(ref field, () => new BackupFiles(ports.OpenDirectory(), Describe));

    /// <summary>Null for a directory that the user has named.</summary>
    private BudgetKeeper? Budget => field ??= settings.IsOwnFolder ? new(directory.Disk, ports, settings.Keep) : null;

    private TimeSpan Now => clock.GetElapsedTime(startedAt);

    /// <summary>Whether the work that <see cref="Start"/> began is still going on. It ends only after <see cref="StopAsync"/>.</summary>
    public bool IsRunning => !running.IsCompleted;

    public void Start() => running = Task.WhenAll(
        BackUpRegularlyAsync(), changes?.RunAsync() ?? Task.CompletedTask, ports.Followers?.RunAsync(stopping.Token) ?? Task.CompletedTask);

    /// <summary>Abandons a backup in progress, and saves the last changes. Waits only briefly, because the directory may hang.</summary>
    public Task StopAsync() => stopped ??= StopOnceAsync();

    public async ValueTask DisposeAsync() => await StopAsync();

    /// <summary>Does whatever is due. Calls must not overlap.</summary>
    public async Task TickAsync()
    {
        if (ports.View() is not { ClusterId: not null } view)
        {
            return;
        }

        using var giveWay = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token);
        try
        {
            if (schedule.IsListingDue(Now))
            {
                var files = await directory.ListAsync(BackupName.OwnerOf(view), giveWay.Token);
                await directory.CallAsync(() => sharesDisk = ports.SharesDisk(), giveWay.Token);
                schedule = schedule.OnListed([.. files.Backups.Keys], Now, clock.GetUtcNow());
            }

            await GiveWayAsync(view, giveWay.Token);
            schedule = view.IsReady ? schedule.OnReady(Now) : schedule;
            var isDue = schedule.IsBackupDue(TurnOf(view), Now);
            var isWanted = changes is not null && (changes.WantsBackup || schedule.IsFirstDue);
            if ((isDue || (isWanted && schedule.AllowsExtra(Now))) && ports.Slot.TryBeginScheduled(giveWay))
            {
                await BackUpAsync(view, isExtra: !isDue, giveWay.Token);
            }
        }
        catch (Exception) when (giveWay.IsCancellationRequested)
        {
            // The backup stays due.
        }
        catch (Exception exception)
        {
            Fail(exception.Message, isTransient: exception is BackupException);
        }
        finally
        {
            ports.Slot.EndScheduled();
        }
    }

    private static BackupTurn TurnOf(ClusterView view) => new(
        view.Members.Count(member => string.CompareOrdinal(member.Name, view.SelfName) < 0),
        view.Members.Count(member => member.Name != view.SelfName) + 1);

    private static void RequireRoom(BudgetKeeper budget, string owner)
    {
        if (budget.RefuseBackup(owner, UnfinishedBackup.StepBytes) is { } refusal)
        {
            throw new IOException(refusal);
        }
    }

    private BackupFilesModel? Describe() => ports.View() is { ClusterId: { } id } view
        ? new(view.SelfName, id, (long)settings.Interval.TotalSeconds, settings.Changes, schedule.SavedAt(Now), changes?.Saved, Files: [])
        : null;

    private async Task StopOnceAsync()
    {
        stopping.Cancel();
        changes?.Stop();
        var timeout = changes is null ? StopTimeout : StopTimeout + Chain.MaxCloseTime;
        await Task.WhenAny(running, Task.Delay(timeout, clock, CancellationToken.None));
    }

    private async Task BackUpRegularlyAsync()
    {
        while (!stopping.IsCancellationRequested)
        {
            await TickAsync();
            await Task.Delay(schedule.IsFirstDue ? FirstTickInterval : TickInterval, clock, stopping.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        await directory.Idle;
    }

    private async Task GiveWayAsync(ClusterView view, CancellationToken cancellation)
    {
        if (Budget is not { } budget)
        {
            return;
        }

        BudgetPlan? plan = null;
        await directory.CallAsync(() => plan = budget.GiveWay(BackupName.OwnerOf(view)), cancellation);
        if (plan is { DeletesAll: true })
        {
            schedule = schedule.OnDeleted();
            changes?.EndChain("the backups and changes were deleted, because the disk of the working directory has too little room");
        }
        else if (plan is { Expired.Count: > 0 })
        {
            changes?.OnFilesDeleted();
        }
    }

    /// <param name="isExtra">Whether only the changes need the backup.</param>
    private async Task BackUpAsync(ClusterView view, bool isExtra, CancellationToken cancellation)
    {
        // Use the directory first: if it is missing or hangs, no group need write a checkpoint.
        var earlier = await directory.ListAsync(BackupName.OwnerOf(view), cancellation);
        await directory.DeleteAsync(earlier.Backups.Keys.Where(file => file.Extension == BackupName.Unfinished), cancellation);

        // A disk may have been mounted since.
        await directory.CallAsync(() => sharesDisk = ports.SharesDisk(), cancellation);

        if (Budget is { } budget)
        {
            await directory.CallAsync(() => RequireRoom(budget, BackupName.OwnerOf(view)), cancellation);
        }

        var begun = Now;
        var number = BackupRetention.NextNumber(earlier.Backups.Keys);
        var link = changes is null ? null : await changes.BeginBackupAsync(number);
        if (link is null && isExtra)
        {
            schedule = schedule.OnExtraSkipped(Now);
            return;
        }

        var name = new BackupName(BackupName.OwnerOf(view), number, clock.GetUtcNow(), BackupName.Complete);
        try
        {
            await TakeAsync(name, link, view, cancellation);
        }
        finally
        {
            schedule = isExtra ? schedule.OnExtraEnded(begun, Now) : schedule;
            if (link is not null)
            {
                changes!.EndBackup(link, schedule.IsLastComplete(name) ? number : null);
            }
        }
    }

    private async Task TakeAsync(BackupName name, ChainLink? link, ClusterView view, CancellationToken cancellation)
    {
        var begun = Now;
        var opening = await ports.OpenAsync(cancellation);
        if (opening.Snapshot is not { } snapshot)
        {
            Fail(opening.Failure!.Message, isTransient: true);
            return;
        }

        string[] missing = [.. (opening.Groups ?? []).Where(group => group.IsMissing).Select(group => group.Prefix)];
        if (missing.Length == 0 || schedule.AcceptsPartial(begun))
        {
            name = missing.Length == 0 ? name : name with { Extension = BackupName.Partial };
            var openedAt = clock.GetUtcNow().UtcDateTime;
            var chain = link is null || missing.Length > 0 ? null : link with { OpenedAt = openedAt };
            var description = opening.Describe(view, name.Time) with
            {
                Chain = chain,
                OpenedAt = chain is null ? openedAt : null,
                TermIdentity = snapshot.Metadata.Terms.IdentityOf(snapshot.Metadata.Applied.Term) is not 0 and var term ? term : null,
            };
            await WriteAsync(name, description, snapshot, cancellation);
            schedule = schedule.OnWritten(name, begun);

            // With keep = 1, a partial backup stays beside the complete one until the next attempt.
            await DeleteExpiredAsync(name, description, stopping.Token);
        }
        else
        {
            snapshot.Dispose();
        }

        if (missing.Length > 0)
        {
            Fail($"{NameList.JoinSpaces(missing)} cannot be read", isTransient: true);
        }
    }

    /// <summary>Closes the snapshot before the check, because an open snapshot makes the checkpoint's write-ahead log grow.</summary>
    private async Task WriteAsync(
        BackupName name, BackupDescription description, ICheckpointSnapshot snapshot, CancellationToken cancellation)
    {
        var path = Path.Combine(settings.Directory, name.ToString());
        var reserve = new JournalReserve(ports.LowDiskBytes);
        using var file = new UnfinishedBackup(directory, name, RefuseSpace, clock);
        using (snapshot)
        {
            // Delete first. Otherwise a directory that is full would stay full.
            await DeleteExpiredAsync(name, description, cancellation);
            await BackupTransfer.RunAsync(
                snapshot, description, (bytes, timeLeft) => file.AppendAsync(bytes, timeLeft, cancellation), clock, cancellation);
        }

        await file.PublishAsync(cancellation);
        BackupLog.Written(logger, path, description.Revision);

        string? RefuseSpace(long bytes) => Budget is { } budget
            ? budget.RefuseBackup(name.Owner, bytes)
            : reserve.Refuse(bytes, ports.QueryJournalDisk(), directory.Disk.FindFreeBytes());
    }

    /// <summary>Deletes the changes first, so that a crash leaves none without their backup.</summary>
    private async Task DeleteExpiredAsync(BackupName newest, BackupDescription description, CancellationToken cancellation)
    {
        var files = await directory.ListAsync(newest.Owner, cancellation);
        var beyond = settings.Changes
            ? BackupRetention.Expired(files, settings.Keep, settings.Interval)
            : BackupRetention.Expired(files.Backups.Keys, settings.Keep);
        var irreplaceable = newest.IsComplete ? [] : await FindIrreplaceableAsync(files, newest, description, cancellation);
        BackupName[] expired = [.. beyond.Where(name => name.Number != newest.Number).Except(irreplaceable)];
        await directory.DeleteAsync(ChangeRetention.DeletedWith(expired, files), cancellation);
        await directory.DeleteAsync(expired, cancellation);
        if (Budget is { } budget)
        {
            await directory.CallAsync(() => budget.MakeRoom(newest.Owner, wantedBytes: 0), cancellation);
        }
    }

    private async Task<IEnumerable<BackupName>> FindIrreplaceableAsync(
        OwnFiles files, BackupName newest, BackupDescription description, CancellationToken cancellation)
    {
        var partials = new Dictionary<BackupName, BackupDescription> { [newest] = description };
        var earlier = files.Backups.Keys.Where(name => name.Number < newest.Number).OrderByDescending(name => name.Number);
        foreach (var name in earlier.TakeWhile(name => !name.IsComplete))
        {
            if (await directory.ReadDescriptionAsync(name, cancellation) is { } read)
            {
                partials[name] = read;
            }
        }

        return BackupRetention.Irreplaceable(partials);
    }

    private void Fail(string problem, bool isTransient) => schedule = schedule.OnFailed(problem.TrimEnd('.'), isTransient, Now);
}
